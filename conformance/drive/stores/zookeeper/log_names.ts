/** The logs among some files, oldest first. A log is named after a hexadecimal number without padding. */
export function logsAmong(names: readonly string[]): string[] {
  return names.filter((name) => name.startsWith("log."))
    .sort((a, b) => a.length - b.length || a.localeCompare(b));
}
