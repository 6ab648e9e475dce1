function primes(limit) {
  const c = [];
  for (let i = 0; i <= limit; i++) c.push(false);
  let found = 0;
  for (let i = 2; i <= limit; i++)
    if (!c[i]) {
      found++;
      for (let j = i * i; j <= limit; j += i) c[j] = true
    }
  return found
}
console.log(primes(20000000));
