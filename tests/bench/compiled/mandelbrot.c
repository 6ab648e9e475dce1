#include <stdio.h>
__attribute__((noinline)) long inside(long n, long limit) {
  long found = 0;
  for (long row = 0; row < n; row++) {
    double ci = 2.0 * row / n - 1.0;
    for (long col = 0; col < n; col++) {
      double cr = 2.0 * col / n - 1.5, x = 0, y = 0;
      long steps = 0;
      while (steps < limit) {
        double xx = x * x, yy = y * y;
        if (xx + yy > 4.0) break;
        y = 2.0 * x * y + ci;
        x = xx - yy + cr;
        steps++;
      }
      if (steps == limit) found++;
    }
  }
  return found;
}
int main(int argc, char** argv) { printf("%ld\n", inside(argc > 5 ? 1 : 1000, 200)); }
