function inside(n, limit) {
  let found = 0;
  for (let row = 0; row < n; row++) {
    const ci = 2.0 * row / n - 1.0;
    for (let col = 0; col < n; col++) {
      const cr = 2.0 * col / n - 1.5;
      let x = 0, y = 0, steps = 0;
      while (steps < limit) {
        const xx = x * x, yy = y * y;
        if (xx + yy > 4.0) break;
        y = 2.0 * x * y + ci;
        x = xx - yy + cr;
        steps++
      }
      if (steps == limit) found++
    }
  }
  return found
}
console.log(inside(1000, 200));
