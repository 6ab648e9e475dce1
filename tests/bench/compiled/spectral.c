#include <math.h>
#include <stdio.h>
#include <stdlib.h>
static double cell(long i, long j) { return 1.0 / (double)(((i + j) * (i + j + 1) >> 1) + i + 1); }
__attribute__((noinline)) double* times(double* v, long n) {
  double* r = malloc(8 * n);
  for (long i = 0; i < n; i++) {
    double s = 0;
    for (long j = 0; j < n; j++) s += cell(i, j) * v[j];
    r[i] = s;
  }
  return r;
}
__attribute__((noinline)) double* transposed(double* v, long n) {
  double* r = malloc(8 * n);
  for (long i = 0; i < n; i++) {
    double s = 0;
    for (long j = 0; j < n; j++) s += cell(j, i) * v[j];
    r[i] = s;
  }
  return r;
}
int main() {
  long n = 1000;
  double *u = malloc(8 * n), *v = u;
  for (long i = 0; i < n; i++) u[i] = 1;
  for (int k = 0; k < 10; k++) {
    v = transposed(times(u, n), n);
    u = transposed(times(v, n), n);
  }
  double a = 0, b = 0;
  for (long i = 0; i < n; i++) a += u[i] * v[i], b += v[i] * v[i];
  printf("%.0f\n", floor(sqrt(a / b) * 1e9));
}
