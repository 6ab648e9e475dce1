#include <stdio.h>
#include <stdlib.h>
__attribute__((noinline)) void fannkuch(long n, long* a, long* b) {
  long *p = malloc(8 * n + 8), *q = malloc(8 * n + 8), *s = malloc(8 * n + 8), sign = 1, sum = 0, most = 0;
  for (long i = 0; i < n; i++) p[i] = s[i] = i, q[i] = 0;
  for (;;) {
    long q0 = p[0];
    if (q0 != 0) {
      for (long i = 1; i < n; i++) q[i] = p[i];
      long flips = 1;
      for (;;) {
        long qq = q[q0];
        if (qq == 0) {
          sum += sign * flips;
          if (flips > most) most = flips;
          break;
        }
        q[q0] = q0;
        if (q0 >= 3) {
          long i = 1, j = q0 - 1;
          while (i < j) {
            long t = q[i];
            q[i] = q[j];
            q[j] = t;
            i++;
            j--;
          }
        }
        q0 = qq;
        flips++;
      }
    }
    if (sign == 1) {
      long t = p[0];
      p[0] = p[1];
      p[1] = t;
      sign = -1;
    } else {
      long t = p[1];
      p[1] = p[2];
      p[2] = t;
      sign = 1;
      for (long i = 2; i < n; i++) {
        long sx = s[i];
        if (sx != 0) {
          s[i] = sx - 1;
          break;
        }
        if (i == n - 1) {
          *a = sum;
          *b = most;
          return;
        }
        s[i] = i;
        t = p[0];
        for (long k = 0; k <= i; k++) p[k] = p[k + 1];
        p[i + 1] = t;
      }
    }
  }
}
int main() {
  long a, b;
  fannkuch(10, &a, &b);
  printf("%ld %ld\n", a, b);
}
