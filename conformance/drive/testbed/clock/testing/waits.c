// Prints how long each kind of wait on the wall clock takes, in milliseconds. Each should take 200.
// With an argument, it writes the time of day to that file again and again.
#include <pthread.h>
#include <semaphore.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#define WAIT_MS 200

static sem_t semaphore;

static long monotonic_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static struct timespec deadline_in(long ms) {
  struct timeval now;
  gettimeofday(&now, NULL);
  long microseconds = now.tv_usec + 1000 * ms;
  return (struct timespec){now.tv_sec + microseconds / 1000000, microseconds % 1000000 * 1000};
}

static void wait_on_condition(void) {
  pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
  pthread_cond_t condition = PTHREAD_COND_INITIALIZER;
  struct timespec deadline = deadline_in(WAIT_MS);
  pthread_mutex_lock(&mutex);
  while (pthread_cond_timedwait(&condition, &mutex, &deadline) == 0) continue;
}

static void *post_later(void *unused) {
  usleep(1000 * WAIT_MS);
  sem_post(&semaphore);
  return unused;
}

static void wait_for_other_thread(void) {
  pthread_t thread;
  struct timespec deadline = deadline_in(25 * WAIT_MS);
  sem_init(&semaphore, 0, 0);
  pthread_create(&thread, NULL, post_later, NULL);
  sem_timedwait(&semaphore, &deadline);
}

static void sleep_until_deadline(void) {
  struct timespec deadline = deadline_in(WAIT_MS);
  clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &deadline, NULL);
}

static void wait_on_timer(void) {
  uint64_t expirations;
  int timer = timerfd_create(CLOCK_REALTIME, 0);
  struct itimerspec setting = {.it_value = deadline_in(WAIT_MS)};
  timerfd_settime(timer, TFD_TIMER_ABSTIME, &setting, NULL);
  read(timer, &expirations, sizeof expirations);
}

static void report_time(const char *path) {
  for (;; usleep(20000)) {
    FILE *file = fopen("next", "w");
    fprintf(file, "%ld\n", time(NULL));
    fclose(file);
    rename("next", path);
  }
}

int main(int count, char **words) {
  if (count > 1) report_time(words[1]);
  void (*waits[])(void) = {wait_on_condition, wait_for_other_thread, sleep_until_deadline, wait_on_timer};
  for (int i = 0; i < 4; i++) {
    long began = monotonic_ms();
    waits[i]();
    printf("%ld\n", monotonic_ms() - began);
  }
}
