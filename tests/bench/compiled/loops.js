function remainders(n) {
  let sum = 0;
  for (let i = 0; i < n; i++) {
    sum += i % 7 * (i % 3);
    if (sum > 1000000) sum -= 1000000
  }
  return sum
}
function longest(limit) {
  let best = 0, sb = 0;
  for (let s = 1; s < limit; s++) {
    let n = s, steps = 0;
    while (n != 1) {
      if (n % 2 == 0)
        n = n / 2;
      else
        n = 3 * n + 1;
      steps++
    }
    if (steps > sb) {
      best = s;
      sb = steps
    }
  }
  return [best, sb]
}
console.log(remainders(100000000));
const [b, s] = longest(1000000);
console.log(b + ' ' + s);
