function cell(i, j) {
  return 1.0 / ((i + j) * (i + j + 1) / 2 + i + 1)
}
function times(v) {
  const n = v.length, r = [];
  for (let i = 0; i < n; i++) {
    let s = 0;
    for (let j = 0; j < n; j++) s += cell(i, j) * v[j];
    r.push(s)
  }
  return r
}
function transposed(v) {
  const n = v.length, r = [];
  for (let i = 0; i < n; i++) {
    let s = 0;
    for (let j = 0; j < n; j++) s += cell(j, i) * v[j];
    r.push(s)
  }
  return r
}
let u = [], v;
for (let i = 0; i < 1000; i++) u.push(1.0);
for (let k = 0; k < 10; k++) {
  v = transposed(times(u));
  u = transposed(times(v))
}
let a = 0, b = 0;
for (let i = 0; i < 1000; i++) {
  a += u[i] * v[i];
  b += v[i] * v[i]
}
console.log(Math.floor(Math.sqrt(a / b) * 1e9));
