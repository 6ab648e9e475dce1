#include <stdio.h>
#include <stdlib.h>
/* 8 bytes an element, as ours */
__attribute__((noinline)) long primes(long limit) {
  long* c = malloc(8 * (limit + 1));
  for (long i = 0; i <= limit; i++) c[i] = 0;
  long found = 0;
  for (long i = 2; i <= limit; i++)
    if (!c[i]) {
      found++;
      for (long j = i * i; j <= limit; j += i) c[j] = 1;
    }
  return found;
}
int main(int argc, char** argv) { printf("%ld\n", primes(argc > 5 ? 1 : 20000000)); }
