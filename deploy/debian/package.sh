# Sourced by ./dev: builds a Debian package for the host's release and architecture, or in a chroot for others.
# shellcheck shell=bash

packages=.local/package

# package [--release NAME] [--arch A] [--version V] [--try]: prints where the package is.
package() {
  local release='' version='' trial='' native arch
  native=$(dpkg --print-architecture)
  arch=$native # the functions below read these two
  while [ $# -gt 0 ]; do
    case $1 in
      --release | --arch | --version)
        [ -n "${2:-}" ] || fail "$1 takes a value"
        printf -v "${1#--}" %s "$2"
        shift
        ;;
      --try) trial=yes ;;
      *) fail "package does not take '$1'; it takes --release NAME, --arch A, --version V and --try" ;;
    esac
    shift
  done
  [[ $release =~ ^[a-z]*$ ]] || fail "--release $release: name a release of Debian, such as trixie"
  [ "$arch" = "$native" ] || [ "$arch" = arm64 ] || fail "--arch $arch: this machine builds for $native, and cross-builds for arm64 only"
  [ "$arch" = "$native" ] || [ -z "$trial" ] || fail "--try installs the package, which takes a machine with $arch"
  release=${release:-$(codename)}
  version=${version:-$(source_version)}
  [[ $version =~ ^[0-9][A-Za-z0-9.+~]*$ ]] || fail "--version $version: it begins with a digit, and has letters, digits, . + and ~"
  make_package "$release" "$version"
  [ -z "$trial" ] || try_package "$release" "$version"
  made "$release" "$version"
}

# try_package RELEASE VERSION: tests this package and a newer one in a minimal chroot.
try_package() {
  local newer=$2+newer
  make_package "$1" "$newer"
  install_packages debootstrap
  as_root tests/package/trial.sh "$1" "$PWD/$packages/$1/trial" "$(made "$1" "$2")" "$(made "$1" "$newer")" >&2
  rm -f "$packages/$1/"*"_$newer+deb"*.deb
  as_root rm -rf "$packages/$1/trial"
}

# made RELEASE VERSION: prints the path of the built package.
made() { ls "$PWD/$packages/$1/millrace_$2+deb"*"_$arch.deb"; }

# Libraries of another architecture would replace the host's, so a cross build also uses a chroot.
make_package() {
  local root=$1-$arch
  mkdir -p "$packages/$1"
  if [ -z "${MILLRACE_PACKAGE_ROOT:-}" ] && [ "$root" != "$(codename)-$native" ]; then
    make_root "$root"
    in_root "$root" MILLRACE_PACKAGE_ROOT=yes /millrace/dev package --arch "$arch" --version "$2" >/dev/null
    as_root mv "$packages/$root/local/package/$1/"*.deb "$packages/$1/"
    return
  fi
  if [ "$arch" = "$native" ]; then
    set_up_package
  else
    set_up_cross_package "$arch"
    export CMAKE_TOOLCHAIN_FILE=$PWD/cmake/$arch.cmake
  fi
  # The tests name a build that is complete, while ninja may still build other targets in its folder.
  [ -n "${MILLRACE_BUILD:-}" ] || build release millraced millrace
  pack "$1" "$2+deb$(debian_release)"
}

codename() {
  # shellcheck disable=SC1091
  (. /etc/os-release && echo "${VERSION_CODENAME:-}")
}

# Prints the project's version. Unless HEAD is the tagged release, appends the commit time, so that a later commit is an
# upgrade.
source_version() {
  local version
  version=$(sed -n 's/^project(millrace VERSION \([0-9.]*\).*/\1/p' CMakeLists.txt)
  if git rev-parse --quiet --verify HEAD >/dev/null 2>&1 && ! git tag --points-at HEAD | grep -qx "v$version"; then
    version+=+git$(TZ=UTC git log -1 --date=format-local:%Y%m%d%H%M%S --format=%cd)
  fi
  echo "$version"
}

# pack RELEASE VERSION: packages the contents of build/release. Different versions may be packed at the same time.
pack() {
  local work=$packages/$1/packing-$2 log
  local staging=$work/staging
  log=$(log_of "package-$2")
  rm -rf "$work"
  mkdir -p "$staging"
  cp -r deploy/debian "$staging/debian"
  cat >"$staging/debian/changelog" <<TEXT
millrace ($2) $1; urgency=medium

  * Made by ./dev package.

 -- $(sed -n 's/^Maintainer: //p' deploy/debian/control)  $(date -R)
TEXT
  say "packing millrace $2"
  # debhelper packs programs that are already built, so the build dependencies are not checked.
  (cd "$staging" && MILLRACE_BUILD=${MILLRACE_BUILD:-$OLDPWD/build/release} dpkg-buildpackage -b --host-arch "$arch" --no-sign --no-check-builddeps) >"$log" 2>&1 ||
    { tail -20 "$log" >&2; rm -rf "$work"; fail "packing failed; see $log"; }
  mv "$work"/*.deb "$packages/$1/"
  rm -rf "$work" "$log"
}

# make_root RELEASE-ARCH: creates a minimal chroot, independent of the host, with the sources at /millrace.
make_root() {
  local base=$packages/$1
  mkdir -p "$base/build" "$base/local" build
  [ ! -e "$base/root/millrace" ] || return 0
  install_packages debootstrap
  say "making a root of Debian ${1%-*} in $base/root"
  as_root rm -rf "$base/root"
  as_root debootstrap --variant=minbase "${1%-*}" "$PWD/$base/root" >"$(log_of "root-$1")" 2>&1 ||
    fail "debootstrap failed; see $(log_of "root-$1")"
  as_root mkdir "$base/root/millrace"
}

# in_root RELEASE-ARCH COMMAND...: runs the command in the chroot, which has its own build/ and .local/. The mounts end
# with the command.
in_root() {
  # shellcheck disable=SC2016
  as_root unshare --mount --pid --fork --kill-child bash -euc '
    base=$1/$2 root=$1/$2/root
    mount --bind "$3" "$root/millrace"
    mount --bind "$base/build" "$root/millrace/build"
    mount --bind "$base/local" "$root/millrace/.local"
    mount -t proc proc "$root/proc"
    mount --rbind /dev "$root/dev"
    exec chroot "$root" env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin LANG=C.UTF-8 \
      ${http_proxy:+http_proxy="$http_proxy"} "${@:4}"' in_root "$PWD/$packages" "$1" "$PWD" "${@:2}"
}
