# shellcheck shell=sh
# Chooses how many compilers run at a time. ./m31 reads this file.

# usable_jobs CORES [ROOT]: prints the number of cores, or less if there is not 1.5 GiB of memory for each. ROOT has /proc and /sys.
usable_jobs() {
  job_kib=1572864
  free_kib=$(($1 * job_kib))
  available_kib=$(sed -n 's/^MemAvailable: *\([0-9]*\).*/\1/p' "${2:-}/proc/meminfo" 2>/dev/null)
  [ "${available_kib:-$free_kib}" -ge "$free_kib" ] || free_kib=$available_kib
  # In a container, /proc/meminfo describes the whole machine.
  for limit in memory.max memory/memory.limit_in_bytes; do
    bytes=$(sed -n '/^[0-9]\{1,15\}$/p' "${2:-}/sys/fs/cgroup/$limit" 2>/dev/null)
    [ -z "$bytes" ] || [ $((bytes / 1024)) -ge "$free_kib" ] || free_kib=$((bytes / 1024))
  done
  echo $((free_kib < job_kib ? 1 : free_kib / job_kib))
}
