# Sourced by ./dev: on a Linux other than Debian 12 and 13, commands run in a Debian root. Only the local cluster runs
# outside it, from the portable programs.
# shellcheck shell=bash disable=SC2154  # roots.sh sets $roots

default_release=bookworm

# A build that was configured on this machine, with libraries that the user has installed, stays on this machine.
builds_on_host() {
  is_supported_debian || [ -n "${MILLRACE_IN_ROOT:-}${MILLRACE_HOST_BUILD:-}" ] || [ -f build/release/build.ninja ]
}

# has_python MINOR: whether the system has at least this version of Python 3.
has_python() { /usr/bin/python3 -S -c "import sys; sys.exit(sys.version_info < (3, $1))" 2>/dev/null; }

# can_run SCRIPT: only the local cluster's script has to run with an older Python than Debian's.
can_run() { if [ "$1" = deploy/local/cluster.py ]; then has_python 9; else has_python 11; fi; }

# require_cluster_python OPTION...
require_cluster_python() {
  if [ ! -x /usr/bin/python3 ] && has_command apt-get; then apt_install python3; fi
  can_run deploy/local/cluster.py ||
    cannot_build "the local cluster needs Python 3.9 or later as /usr/bin/python3: install it, or use ./dev package --portable"
  [[ " $* " = *" --tiered "* ]] || return 0
  has_python 10 && /usr/bin/python3 -c 'import botocore' 2>/dev/null && return
  fail "--tiered: the local S3 server needs Python 3.10 or later and python3-botocore; install them, or use a bucket of your own (docs/operations/tiered-storage.md)"
}

# Runs in the root, after a build.
maybe_bundle_programs() {
  [ -x build/release/bin/millraced ] && [ -x build/release/bin/millrace ] || return 0
  /usr/bin/python3 deploy/portable/bundle.py programs build/release build/portable
}

# build_portable RELEASE-ARCH ARGUMENT...: ./dev build, after which build/release/bin has the portable programs.
build_portable() {
  MILLRACE_BUNDLE=yes dev_in_root "$1" build "${@:2}"
  [ -d "$roots/$1/build/portable" ] || return 0
  mkdir -p build/release/bin
  ln -sf "../../../$roots/$1/build/portable/bin/"{millrace,millraced} build/release/bin/
}

# run_on_other_linux COMMAND ARGUMENT...
run_on_other_linux() {
  local root
  root=$default_release-$(native_arch)
  case $1 in
    up)
      require_mounts
      require_cluster_python "${@:2}"
      build_portable "$root" release millraced millrace
      exec /usr/bin/python3 deploy/local/cluster.py "$@"
      ;;
    build) build_portable "$root" "${@:2}" ;;
    *) dev_in_root "$root" "$@" ;;
  esac
}
