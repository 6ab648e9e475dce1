#include <stdio.h>
static long mod(long a, long b) {
  long r = a % b;
  return r < 0 ? r + b : r;
}
__attribute__((noinline)) long remainders(long n) {
  long sum = 0;
  for (long i = 0; i < n; i++) {
    sum += mod(i, 7) * mod(i, 3);
    if (sum > 1000000) sum -= 1000000;
  }
  return sum;
}
__attribute__((noinline)) void longest(long limit, long* b, long* s) {
  long best = 0, sb = 0;
  for (long start = 1; start < limit; start++) {
    long n = start, steps = 0;
    while (n != 1) {
      if ((n & 1) == 0)
        n >>= 1;
      else
        n = 3 * n + 1;
      steps++;
    }
    if (steps > sb) best = start, sb = steps;
  }
  *b = best;
  *s = sb;
}
int main(int argc, char** argv) {
  printf("%ld\n", remainders(argc > 5 ? 1 : 100000000));
  long b, s;
  longest(argc > 5 ? 1 : 1000000, &b, &s);
  printf("%ld %ld\n", b, s);
}
