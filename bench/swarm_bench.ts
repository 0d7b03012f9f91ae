const here = await measure(HERE, []);
const there = await measure(other, otherOptions);
console.log(
  `${here.rate} commits per second on each of ${here.cores} cores; other revision ` +
    `${there.rate} on ${there.cores}; ${(here.rate / there.rate).toFixed(2)} x its rate`,
);
