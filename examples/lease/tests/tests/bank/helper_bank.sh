# shellcheck shell=bash
# A name that begins with helper_ is no test command.

# A reset connection must fail the request, and not end the script.
trap '' PIPE

# Sends one request, and sets $reply. It fails if there is none within two seconds.
ask() {
    { echo "$*" >&3 && read -r -t 2 reply <&3; } 2>/dev/null 3<>/dev/tcp/n1/7000
}

check_total() {
    [ "$reply" = 300 ] && return
    echo "error: the accounts have $reply in all, instead of 300" >&2
    exit 1
}
