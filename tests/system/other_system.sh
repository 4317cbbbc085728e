#!/usr/bin/env bash
# Disguises this machine as a system that is not Debian: it has another name, no dpkg, no apt and no
# static libraries. `./dev` must name what is missing, and build once it is there. Needs root.
set -euo pipefail
[[ ${DISGUISED:-} ]] || DISGUISED=yes exec unshare --mount --net "$0"
cd "$(dirname "$(readlink -f "$0")")/../.."
unset DEV_IS_PLACED
ip link set lo up

# Only this process and its children see the changes.
mkdir -p build/other
mount -t tmpfs tmpfs build/other
mkdir build/other/{changes,work,tree}
cp -r dev CMakeLists.txt CMakePresets.json cmake console src tools build/other/tree
install -D {,build/other/tree/}tests/system/first_run.sh
cd build/other
mount -t overlay -o "lowerdir=/usr,upperdir=$PWD/changes,workdir=$PWD/work" overlay /usr
echo ID=other >os-release
mount --bind os-release /etc/os-release
cd tree
rm /usr/bin/{dpkg*,apt*} /usr/lib/*/lib{rocksdb,sodium,nghttp2,lua5.1*}.a

set -x
mv /usr/include/sodium.h{,.hidden}
mv /usr/bin/mold{,.hidden}
said=$(! ./dev run 2>&1)
[[ $said == *'program mold'*'<sodium.h>'*libsodium-dev* ]]
[[ $(grep -c 'Debian calls it' <<<"$said") -eq 2 ]]
mv /usr/include/sodium.h{.hidden,}
mv /usr/bin/mold{.hidden,}

tests/system/first_run.sh
ldd build/distkv | grep librocksdb
