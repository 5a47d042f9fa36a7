#!/bin/sh
# What an instance of the tests has in place of aws, the metadata service (curl), systemctl, journalctl and apt-get; chosen
# by the name that it is called by. Python starts only where the account's state is needed, because its start is most of a call's time.
set -eu
with_account() { exec /usr/bin/python3 -S "$FAKE_ACCOUNT/fake_tools.pyc" "$@"; }
for last; do :; done

case ${0##*/} in
  aws) with_account aws "$@" ;;
  curl)
    case " $*" in
      *" PUT "*" http://169.254.169.254/latest/api/token") printf token ;;
      *" X-aws-ec2-metadata-token: token "*"http://169.254.169.254/latest/meta-data/"*) with_account metadata "${last#*/meta-data/}" ;;
      *169.254.169.254* | *" https://"*) exit 22 ;; # the Session Manager agent cannot be downloaded either
      *) exec /usr/bin/curl "$@" ;;
    esac
    ;;
  systemctl)
    # The real systemctl edits the links of units. Only the node is started here: the tests run the boot step themselves.
    case " $* " in
      *" start"*" millrace.service "*) with_account start-node ;;
      *" restart"*" millrace.service "*) with_account restart-node ;;
      *" is-failed "*) with_account has-failed ;;
      *" MainPID "*) cat /run/millraced.pid ;;
      " reboot ") with_account reboot ;;
      *" start "* | *" stop "* | *" reset-failed "*) ;;
      *) exec /bin/systemctl --root=/ --quiet "$@" ;;
    esac
    ;;
  journalctl) with_account journal "$@" ;;
  apt-get)
    # Everything but the package is on this machine already. An image with /etc/apt/real has an archive of its own.
    [ ! -e /etc/apt/real ] || exec /usr/bin/apt-get "$@"
    if [ -e /etc/apt/missing ]; then
      echo "apt-get: command not found" >&2
      exit 1
    fi
    case " $* " in
      *" --simulate "*) ;;
      *".deb ") exec dpkg --force-unsafe-io --no-triggers --install "$last" ;;
    esac
    ;;
esac
