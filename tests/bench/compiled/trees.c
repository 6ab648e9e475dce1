#include <stdio.h>
#include <stdlib.h>
typedef struct T {
  struct T *l, *r;
} T;
static T* grow(int d) {
  T* t = malloc(sizeof *t);
  if (d == 0)
    t->l = t->r = 0;
  else {
    t->l = grow(d - 1);
    t->r = grow(d - 1);
  }
  return t;
}
static long size(T* t) { return t->l ? 1 + size(t->l) + size(t->r) : 1; }
static void drop(T* t) {
  if (t->l) {
    drop(t->l);
    drop(t->r);
  }
  free(t);
}
int main() {
  int depth = 17;
  T* kept = grow(depth);
  for (int d = 4; d <= depth; d += 2) {
    long rounds = 1L << (depth - d + 4), nodes = 0;
    for (long i = 0; i < rounds; i++) {
      T* t = grow(d);
      nodes += size(t);
      drop(t);
    }
    printf("%ld trees of depth %d: %ld\n", rounds, d, nodes);
  }
  printf("kept: %ld\n", size(kept));
}
