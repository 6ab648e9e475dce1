// Loops over whole columns are about twice as fast with AVX2, which not every x86-64 processor has.
#pragma once

namespace m31 {

#ifdef __x86_64__
template <class Work>
[[gnu::target("avx2"), gnu::flatten]] auto run_with_avx2(const Work& work) {
  return work();
}
#endif

// `work` and all that it calls in the same file are compiled twice. It has to give the same result either way.
template <class Work>
auto with_wide_vectors(const Work& work) {
#ifdef __x86_64__
  if (__builtin_cpu_supports("avx2")) return run_with_avx2(work);
#endif
  return work();
}

}  // namespace m31
