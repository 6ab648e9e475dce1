# shellcheck shell=sh disable=SC2034,SC2154
# Installs what ./m31 needs for building, testing and measuring: from Debian, conda-forge and npm. It is sourced by ./m31, which sets
# $root, $python and $packages, and defines say, fail and with_progress.

is_installed() { [ "$(dpkg-query -W -f '${db:Status-Status}' "$1" 2>/dev/null)" = installed ]; }

# simulate PACKAGE..: what apt would do, nothing done; fails when it would have to remove a package.
simulate() { apt-get -s --no-remove --no-install-recommends install "$@" 2>/dev/null; }

# Of each package that is missing its name; of alternatives the first that fits what the machine has.
missing_packages() {
  for each in $packages; do
    alternatives=$(printf '%s' "$each" | tr '|' ' ')
    for package in $alternatives; do is_installed "$package" && continue 2; done
    chosen=${each%%|*}
    [ "$chosen" = "$each" ] || for package in $alternatives; do
      if simulate "$package" >/dev/null; then chosen=$package; break; fi
    done
    printf '%s ' "$chosen"
  done
}

check_packages="git python3 clang-format shellcheck flake8 mypy golang-go"
tidy_packages="clang-tidy-22"
# What each tier of the tests needs in addition to the tier before it.
quick_packages="python3-jupyter-client python3-zmq python3-openpyxl python3-pandas python3-statsmodels python3-yaml
faketime zstd brotli curl openssl python3-jsonschema iproute2 util-linux libseccomp2"
ci_packages="$check_packages $tidy_packages jupyter-console jupyter-client jupyter-nbconvert python3-nbclient
python3-nbconvert python3-ipykernel openssh-client dpkg-dev file patchelf bubblewrap lintian man-db bash-completion zsh fish
libwrap0 libmunge2 libhwloc15 libnuma1 liblz4-1 libdbus-1-3 libreadline8|libreadline8t64 libxml2 libxslt1.1 libaio1|libaio1t64 liburing2 libedit2 libncurses6"
# These are unpacked into build/servers, because installing them would start servers on this machine. The line above has their libraries.
server_packages="openssh-server munge slurmctld slurmd slurm-client slurm-wlm-basic-plugins"
# These are the sources of etcd's Raft library. They are unpacked into build/go, because installing them would bring 142 packages.
go_packages="golang-etcd-server-dev golang-github-gogo-protobuf-dev golang-github-golang-protobuf-1-3-dev"
all_packages="jupyter-notebook chromium"
minio_version=2025.01.20
jupyterlab_packages="python=3.12 jupyterlab=4.6 notebook=7.6 jupyterlab_widgets=3"
kernel_suite_packages="python=3.12 jupyter_kernel_test=0.7"
python_packages="python=3.12 pandas pyarrow polars scikit-learn ray-core dask-core distributed pip setuptools"
deltalake_packages="python=3.12 deltalake=1.5 pyarrow"
otlp_packages="python=3.12 opentelemetry-proto=1.45"
kubernetes_packages="kubernetes-server=1.34 kubernetes-client=1.34 etcd"
# These only run inside the emulator.
node_packages="containerd runc containernetworking-plugins busybox-static mount linux-image-cloud-amd64"
cross_packages="gxx_impl_linux-aarch64>=15"
neovim_version=0.12
textmate_packages="vscode-textmate@9.4.1 vscode-oniguruma@2.0.1"
eslint_packages="eslint@10.17.0 @eslint/js@10.0.1 globals@17.16.0"

# install_tier TIER: also sets $provided, the list of what no test of the tier may report as missing.
install_tier() {
  packages="$packages $quick_packages"
  provided=namespaces
  case $1 in
    quick) provided= ;;
    ci | all) packages="$packages $ci_packages" ;;
  esac
  if [ "$1" = all ]; then
    packages="$packages $all_packages"
    provided="$provided nodejs npm prometheus"
  fi
  install_packages
  provided="$provided $packages duckdb"
  case $1 in ci | all) unpack_servers; install_minio; install_deltalake; install_kernel_suite; install_python_packages; unpack nginx nginx ;; esac
  case $1 in ci | all) install_neovim; install_textmate; install_eslint; install_kubernetes; unpack_databases ;; esac
  [ "$1" != all ] || { install_jupyterlab; unpack_promtool; install_otlp_schema; }
}

# unpack NAME PACKAGES: puts the files of the packages into build/NAME without installing them.
unpack() {
  folder=$root/build/$1
  unpacked=$2
  [ ! -d "$folder/usr" ] || return 0
  command -v apt-get >/dev/null 2>&1 || { say "not a Debian system: unpack these into $folder: $unpacked"; return 0; }
  say "unpacking $unpacked into $folder"
  rm -rf "$folder" "$folder.new" && mkdir -p "$folder.new" || exit 1
  # shellcheck disable=SC2086
  download() { (cd "$folder.new" && with_progress downloading --quiet --log download.log -- apt-get -qq download $unpacked); }
  # Lists that are out of date name packages that are gone.
  download || { choose_apt "the lists of packages" && $apt update </dev/null && download; } ||
    fail "apt-get could not download $unpacked: $(cat "$folder.new/download.log")"
  for each in "$folder.new"/*.deb; do
    # shellcheck disable=SC2016
    dpkg-deb -W --showformat '${source:Package} (= ${source:Version})\n' "$each" >>"$folder.new/sources" &&
      dpkg-deb -x "$each" "$folder.new" && rm "$each" || exit 1
  done
  mv "$folder.new" "$folder" || exit 1
}

unpack_servers() { unpack servers "$server_packages"; }

# The name of PostgreSQL's package has its version.
unpack_databases() {
  version=$(apt-cache depends postgresql 2>/dev/null | sed -n 's/.*Depends: postgresql-\([0-9]*\)$/\1/p')
  unpack databases "postgresql-$version postgresql-client-$version mariadb-server-core mariadb-client-core"
  provided="${provided:-} databases"
}

# promtool is in the package of the Prometheus server, and installing that would start the server.
unpack_promtool() { unpack prometheus prometheus; }

# install_from_conda FOLDER PROGRAM PROVIDES PACKAGES: makes the environment build/FOLDER, unless it already has PROGRAM. It is for what
# Debian does not package. Without micromamba, the tests that need it are skipped.
install_from_conda() {
  command -v micromamba >/dev/null 2>&1 || return 0
  provided="${provided:-} $3"
  [ ! -x "$root/build/$1/bin/$2" ] || return 0
  say "installing $4 in $root/build/$1"
  # shellcheck disable=SC2086
  with_progress "installing $1" -- micromamba create -q -y -p "$root/build/$1" --override-channels -c conda-forge $4 ||
    fail "micromamba could not install $4"
}

install_otlp_schema() { install_from_conda otlp python opentelemetry-proto "$otlp_packages"; }
install_deltalake() { install_from_conda deltalake python deltalake "$deltalake_packages"; }
install_minio() { install_from_conda minio minio minio-server "minio-server=$minio_version"; }
install_kubernetes() { install_from_conda kubernetes kubectl kubernetes "$kubernetes_packages"; }
install_neovim() { install_from_conda neovim nvim nvim "nvim=$neovim_version"; }
install_kernel_suite() { install_from_conda kernel-suite python jupyter_kernel_test "$kernel_suite_packages"; }
install_jupyterlab() { [ -n "${M31_JUPYTERLAB:-}" ] || install_from_conda jupyterlab jupyter-lab micromamba "$jupyterlab_packages"; }

# install_from_npm FOLDER PROVIDES PACKAGES: installs into build/FOLDER.
install_from_npm() {
  require_tool Node.js 26 node --version
  provided="${provided:-} $2"
  folder=$root/build/$1
  [ "$(cat "$folder/installed" 2>/dev/null)" != "$3" ] || return 0
  say "installing $3 in $folder"
  # shellcheck disable=SC2086
  npm install --prefix "$folder" --no-audit --no-fund --ignore-scripts $3 >/dev/null </dev/null ||
    fail "npm could not install $3"
  printf '%s\n' "$3" >"$folder/installed"
}

# This is the tokenizer of VS Code.
install_textmate() { install_from_npm textmate vscode-textmate "$textmate_packages"; }
# Debian's ESLint is too old for syntax such as `?.`.
install_eslint() { install_from_npm eslint eslint "$eslint_packages"; }

# These are the peers of the tests and of the benchmarks. Debian's Dask is years older than conda-forge's.
install_python_packages() {
  install_from_conda python-packages python python-packages "$python_packages"
  peer=$root/build/python-packages/bin/python
  [ ! -x "$peer" ] || export M31_PYARROW_PYTHON="${M31_PYARROW_PYTHON:-$peer}" M31_DASK_PYTHON="${M31_DASK_PYTHON:-$peer}"
}

install_connectorx() { install_from_conda connectorx python "" "connectorx pyarrow"; }

install_spark() {
  [ -z "${M31_SPARK_PYTHON:-}" ] && command -v micromamba >/dev/null 2>&1 || return 0
  install_from_conda spark pyspark "" "python=3.12 pyspark openjdk=17"
  export M31_SPARK_PYTHON="$root/build/spark/bin/python"
}

# fetch_duckdb MACHINE FOLDER: says why if it fails.
fetch_duckdb() {
  "$python" packaging/fetch_duckdb.py --check "$@" && return 0
  with_progress "downloading DuckDB" -- "$python" packaging/fetch_duckdb.py "$@"
}

# What the measurements compare with and count with; a machine without it is measured without it.
peer_packages="parallel pssh openssh-client libwrap0 miller python3-pandas lua5.4 luajit valgrind jupyter-client python3-jupyter-client python3-ipykernel python3-etcd3
ripgrep wrk python3-fastapi python3-uvicorn python3-uvloop python3-httptools"
install_peers() {
  packages="$packages $peer_packages"
  (install_packages) || say "measuring without: $(missing_packages)"
}

# choose_apt WHAT: sets $apt to an apt-get that may change the machine.
choose_apt() {
  if [ "$(id -u)" = 0 ]; then as_root=
  elif command -v sudo >/dev/null 2>&1; then as_root=sudo
  else fail "there is neither root nor sudo to install what is missing: $1"
  fi
  # `env` passes the variable through sudo.
  plain_apt="env DEBIAN_FRONTEND=noninteractive apt-get -q -y -o Dpkg::Use-Pty=0"
  apt="$as_root $plain_apt"
}

# Installs what is missing, as root or through sudo; does nothing when nothing is. No package of the machine is removed for it.
install_packages() {
  if ! command -v dpkg-query >/dev/null 2>&1 || ! command -v apt-get >/dev/null 2>&1; then
    describe_needs
    say "This system has no apt, so nothing is installed. Install these yourself: $packages"
    return 0
  fi
  missing=$(missing_packages)
  [ -n "$missing" ] || return 0
  is_tested_distribution || describe_needs
  if [ "$(id -u)" != 0 ] && ! command -v sudo >/dev/null 2>&1 && only_optional_ones_are_missing; then
    say "there is neither root nor sudo to install these, so the parts that need them are left out: $missing"
    return 0
  fi
  choose_apt "$missing"
  # The words of $missing are package names.
  # shellcheck disable=SC2086
  if ! plan=$(simulate $missing); then
    $apt update </dev/null || say "apt-get update failed; trying with the lists at hand"
    missing=$(missing_packages)
    is_tested_distribution || leave_out_unavailable
    [ -n "$missing" ] || return 0
    plan=$(simulate $missing) || explain_refusal $missing
  fi
  also=$(printf '%s\n' "$plan" | awk -v asked=" $missing" '$1 == "Inst" && !index(asked, " " $2 " ") { printf " %s", $2 }')
  say "installing $missing${also:+and what they need:$also}"
  # The bar would overwrite the question for a password.
  [ -z "$as_root" ] || $as_root env true
  # apt closes its status descriptor for the scripts of packages, so that cannot be their output. It is opened after sudo, which would close it.
  if has_python; then status='-o APT::Status-Fd=3'; else status=; fi
  # shellcheck disable=SC2086
  with_progress installing --quiet -- $as_root sh -c 'exec "$@" 3>&1' sh $plain_apt $status install --no-remove --no-install-recommends $missing && return 0
  # Lists that are out of date name packages that are gone.
  $apt update </dev/null || say "apt-get update failed; trying with the lists at hand"
  # shellcheck disable=SC2086
  $apt install --no-remove --no-install-recommends $missing </dev/null || fail "apt-get could not install: $missing"
}

explain_refusal() {
  removed=$(apt-get -s --no-install-recommends install "$@" 2>/dev/null | awk '$1 == "Remv" { printf " %s", $2 }')
  [ -z "$removed" ] || fail "nothing was installed: apt would have to remove$removed. If you can do without, remove them yourself and try again"
  apt-get -s --no-install-recommends install "$@" >&2
  fail "apt-get cannot install: $*"
}

# The arm64 libraries are only unpacked, because some of them would displace this machine's own.
prepare_cross_build() {
  install_from_conda cross-compiler aarch64-conda-linux-gnu-g++ "" "$cross_packages"
  [ -d build/cross-compiler ] || fail "this needs micromamba, which installs the cross compiler from conda-forge"
  # shellcheck disable=SC2046
  "$python" packaging/foreign_packages.py arm64 build/arm64-libraries libc6-dev libstdc++6 catch2 \
    $(printf '%s\n' "$required_libraries $optional_libraries" | sed 's/|[^ ]*//g') || exit 1
}
