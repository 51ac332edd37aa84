#!/usr/bin/env bash
# zkEnv.sh - set up the environment for the other zk*.sh scripts. They source this file, and your own scripts can too. Like
# ZooKeeper's file of that name, it removes `--config DIR` from the arguments, reads zookeeper-env.sh and java.env from that
# directory, and sets ZOOBINDIR, ZOOCFGDIR, ZOOCFG (a path) and ZOO_LOG_DIR. Those two files expect bash's default options, so
# do not use `set -u` or `set -e` before sourcing this one.

# Users often run `sh zkServer.sh`, where sh is a different shell or bash in POSIX mode. Restart the script in plain bash.
case "${BASH_VERSION:-none}:$SHELLOPTS:" in
none:* | *:posix:*) if [ -f "$0" ]; then exec env -u POSIXLY_CORRECT -u SHELLOPTS bash "$0" "$@"; fi ;;
esac

zk_fail() {
    echo "${0##*/}: $*" >&2
    exit 1
}

ZOOBINDIR=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
if [ "$1" = --config ] && [ $# -gt 1 ]; then
    [ -d "$2" ] || zk_fail "--config $2: no such directory"
    ZOOCFGDIR=$2
    shift 2
fi
if [ -z "$ZOOCFGDIR" ]; then
    ZOOCFGDIR=/etc/terrarium
    if [ -d "$ZOOBINDIR/../conf" ]; then ZOOCFGDIR=$ZOOBINDIR/../conf; fi
fi

# Debian's ZooKeeper package uses a file named `environment` instead, which sets its own directories and has the flags in
# JAVA_OPTS.
zk_read_debian() {
    local directory=$ZOOCFGDIR config=$ZOOCFG logs=$ZOO_LOG_DIR JAVA_OPTS=
    # shellcheck source=/dev/null
    . "$ZOOCFGDIR/environment"
    # shellcheck source=/dev/null
    if [ "$directory" -ef /etc/zookeeper/conf ] && [ -r /etc/default/zookeeper ]; then . /etc/default/zookeeper; fi
    ZOOCFGDIR=$directory ZOOCFG=$config ZOO_LOG_DIR=${logs:-$ZOO_LOG_DIR}
    SERVER_JVMFLAGS="$JAVA_OPTS $SERVER_JVMFLAGS"
}
if [ -r "$ZOOCFGDIR/environment" ]; then zk_read_debian; fi
for file in "$ZOOCFGDIR/zookeeper-env.sh" "$ZOOCFGDIR/java.env"; do
    [ -f "$file" ] || continue
    if grep -qaE $'\r|^\xef\xbb\xbf' "$file"; then # CRLF or a byte order mark, from a Windows editor
        eval "$(sed $'s/\r$//; 1s/^\xef\xbb\xbf//' "$file")"
    else
        # shellcheck source=/dev/null
        . "$file"
    fi
done
ZOOCFG=${ZOOCFG:-zoo.cfg}
case "$ZOOCFG" in */*) ;; *) ZOOCFG=$ZOOCFGDIR/$ZOOCFG ;; esac
# The container's entry point writes the file there if ZOO_CONF_DIR is read-only.
if [ "$ZOOCFG" = "${ZOO_CONF_DIR:-}/zoo.cfg" ] && [ ! -f "$ZOOCFG" ] && [ -f "${ZOO_DATA_DIR:-}/generated/zoo.cfg" ]; then
    ZOOCFG=$ZOO_DATA_DIR/generated/zoo.cfg
fi

if [ -z "$ZOO_LOG_DIR" ]; then # in the source tree, or the package's log directory
    ZOO_LOG_DIR=$ZOOBINDIR/../logs
    if [ ! -d "$ZOOBINDIR/../conf" ] && [ -d /var/log/terrarium ]; then ZOO_LOG_DIR=/var/log/terrarium; fi
fi

for candidate in "$TERRARIUM" "$ZOOBINDIR/terrarium" "$ZOOBINDIR/../build/terrarium" "$(command -v terrarium)" ''; do
    if [ -n "$candidate" ] && [ -x "$candidate" ]; then break; fi
done
[ -n "$candidate" ] ||
    zk_fail "cannot find terrarium in this script's directory, in ../build or on the PATH: build it (./dev build), or set TERRARIUM"
TERRARIUM=$(readlink -f "$candidate")

# When run as root, gives each PATH to the owner of DIRECTORY, because that user may run the server later.
zk_give() { # DIRECTORY PATH...
    [ "$(id -u)" != 0 ] || chown --no-dereference --reference="$1" "${@:2}" 2>/dev/null || true
}
zk_make_directory() { # PATH, with its parents
    [ ! -d "$1" ] || return 0
    zk_make_directory "$(dirname "$1")" && mkdir "$1" && zk_give "$(dirname "$1")" "$1"
}

# Prints the last value of a key in a configuration file, as the server parses it.
zk_value() { # KEY [FILE]
    "$TERRARIUM" server --settings "${2:-$ZOOCFG}" | sed -n "s/^$1=//p" | tail -n 1
}

# Succeeds if the process in the PID file is a running Terrarium or Apache server. After a reboot, another process may have
# that PID. Sets pid_file and pid.
zk_running() {
    pid_file=${ZOOPIDFILE:-$(zk_value dataDir)/zookeeper_server.pid}
    [ -f "$pid_file" ] || return 1
    pid=$(cat "$pid_file")
    [ -n "$pid" ] || return 1
    [ -d "/proc/$pid" ] || kill -0 "$pid" 2>/dev/null || return 1 # /proc also shows other users' processes
    [ ! -r "/proc/$pid/cmdline" ] || tr '\0' ' ' <"/proc/$pid/cmdline" | grep -qE ' server |\.(QuorumPeerMain|ZooKeeperServerMain)'
}

# Prints the Java properties (-D) in FLAGS that start with one of PREFIXES (separated by |), as KEY=VALUE lines.
zk_properties() { # PREFIXES FLAGS
    local word
    set -f # keep * literal, as in 4lw.commands.whitelist=*
    for word in $2; do
        if [[ $word =~ ^-D($1).*= ]]; then printf '%s\n' "${word#-D}"; fi
    done
    set +f
}

# Prints the words of TEXT, one a line, as Java splits its option variables: quotes group words. An argument file also has
# comments, and escapes within quotes. A line break within quotes becomes a space.
zk_split_options() { # SOURCE TEXT [file]
    ZK_TEXT=$2 LC_ALL=C awk -v file="$3" 'BEGIN {
        text = ENVIRON["ZK_TEXT"] "\n"
        for (i = 1; i <= length(text); i++) {
            c = substr(text, i, 1)
            if (file && c ~ /[\r\n]/) quote = ""
            if (quote == "" && c ~ /[ \t\r\n\f]/) { if (word != "") print word; word = "" }
            else if (quote == "" && file && c == "#") { word = ""; i += index(substr(text, i), "\n") - 1 }
            else if (quote == "" && (c == "\"" || c == "\047")) quote = c
            else if (c == quote) quote = ""
            else if (quote != "" && file && c == "\\") {
                c = substr(text, ++i, 1)
                if (c ~ /[\r\n]/) { while (substr(text, i + 1, 1) ~ /[ \t\r\n\f]/) i++ }
                else word = word (c ~ /[nrtf]/ ? " " : c)
            }
            else word = word (c ~ /[\r\n]/ ? " " : c)
        }
        exit quote != ""
    }' || zk_fail "$1 has a quote that is not closed"
}

# Copies words, one a line, but replaces those that match PATTERN by the words of the file that they name.
zk_expand_options() { # PATTERN [file]
    local word
    while IFS= read -r word; do
        if [[ $word =~ $1 ]]; then
            [ -r "${BASH_REMATCH[1]}" ] || zk_fail "cannot read the file of the Java option $word"
            zk_split_options "$word" "$(<"${BASH_REMATCH[1]}")" "$2"
        else
            printf '%s\n' "$word"
        fi
    done
}

# Prints the options that `java FLAGS` would get, one a line. Java also reads three variables, @FILE and -XX:VMOptionsFile=FILE.
zk_java_words() ( # FLAGS
    set -f -o pipefail
    unset IFS
    {
        zk_split_options JAVA_TOOL_OPTIONS "$JAVA_TOOL_OPTIONS"
        {
            zk_split_options JDK_JAVA_OPTIONS "$JDK_JAVA_OPTIONS"
            # shellcheck disable=SC2086 # ZooKeeper's scripts split the flags in this way
            printf '%s\n' $1
        } | zk_expand_options '^@([^@].*)' file || exit
        zk_split_options _JAVA_OPTIONS "$_JAVA_OPTIONS"
    } | zk_expand_options '^-XX:VMOptionsFile=(.*)'
)

# Prints the -D options among them, and only the last with each name. To pass the result as FLAGS, set IFS to a line break.
zk_java_options() ( # FLAGS
    set -o pipefail
    zk_java_words "$1" | LC_ALL=C awk -F= '
        /^-D/ { option[NR] = $0 (NF > 1 ? "" : "="); name[NR] = $1; last[$1] = NR }
        END { for (i = 1; i <= NR; i++) if (i in name && last[name[i]] == i) print option[i] }'
)

# Prints the Java properties in FLAGS that SASL needs: the JAAS file, krb5.conf, and those that the JAAS file uses as ${NAME}.
# JAAS_FILE takes precedence over the file that FLAGS name.
zk_sasl_properties() { # FLAGS [JAAS_FILE]
    local file names=
    file=${2:-$(zk_properties 'java\.security\.auth\.login\.config' "$1" | tail -n 1 | cut -d= -f2-)}
    file=${file#=}
    file=${file#file:}
    if [ -f "$file" ] && [ -r "$file" ]; then
        names=$(grep -aoE '\$\{[A-Za-z0-9_.-]+\}' "$file" | sed -E 's/\./\\./g; s/^..(.*).$/|\1=/' | tr -d '\n')
    fi
    zk_properties '' "$1" | grep -E "^(java\.security\.(auth\.login\.config=|krb5\.)$names)"
}

# Prints WORD as --NAME or --NAME=VALUE if it is one of the long options NAME, and otherwise unchanged. Apache's tools accept them
# with one dash too, and abbreviated. A NAME that ends with = takes a value, which may follow its full name directly.
zk_long_option() { # WORD NAME...
    local word=$1 text=${1#-} name
    text=${text#-}
    if [[ $word == --[a-z]* || $word == -[a-z][a-z]* ]]; then
        for name in "${@:2}"; do
            if [[ $name == "${text%%=*}"* ]]; then
                word=--${name%=}${text#"${text%%=*}"}
            elif [[ $name == *= && $1 == -"${name%=}"* ]]; then
                word=--$name${text#"${name%=}"}
            fi
        done
    fi
    printf '%s\n' "$word"
}

# --- the client port: clientPort, then this server's server.N line, then secureClientPort ---

zk_find_port() { # sets address, port, secure
    secure=false
    address=$(zk_value clientPortAddress)
    port=$(zk_value clientPort)
    [ -n "$port" ] || zk_find_port_in_lines
    if [ -z "$port" ]; then
        echo "Client port not found. Looking for secureClientPort in the static config."
        port=$(zk_value secureClientPort)
        address=$(zk_value secureClientPortAddress)
        secure=true
    fi
    if [ -z "$port" ]; then
        echo "Unable to find either secure or unsecure client port in any configs. Terminating."
        exit 1
    fi
    address=${address:-localhost}
}

zk_find_port_in_lines() {
    local id client members
    id=$(cat "$(zk_value dataDir)/myid" 2>/dev/null)
    case "$id" in
    '' | *[!0-9]*)
        echo "myid could not be determined, will not able to locate clientPort in the server configs."
        return
        ;;
    esac
    client=$(zk_value "server\.$id")
    case "$client" in
    *';'*) ;;
    *)
        echo "Client port not found in static config file. Looking in dynamic config file."
        members=$(zk_value dynamicConfigFile)
        if [ -r "$members" ]; then client=$(zk_value "server\.$id" "$members"); fi
        ;;
    esac
    case "$client" in
    *';'*) client=${client#*;} ;;
    *)
        echo "Client port not found in the server configs"
        return
        ;;
    esac
    case "$client" in # PLAIN, PLAIN;SECURE or ;SECURE
    ';'*) client=${client#;} secure=true ;;
    *) client=${client%%;*} ;;
    esac
    port=${client##*:}
    case "$client" in
    *:*)
        address=$(echo "${client%:*}" | tr -d '[]')
        if [ "$address" = 0.0.0.0 ]; then address=localhost; fi
        ;;
    esac
}

# Prints the TLS settings: the client's from CLIENT_JVMFLAGS if present, otherwise the server's, whose key stores its user can
# read.
zk_keys() {
    local IFS=$'\n'
    if [[ $CLIENT_JVMFLAGS = *-Dzookeeper.ssl.* ]]; then
        zk_properties 'zookeeper\.ssl\.' "$(zk_java_options "$CLIENT_JVMFLAGS $JVMFLAGS")"
    else
        zk_properties 'zookeeper\.ssl\.' "$(zk_java_options "$SERVER_JVMFLAGS $JVMFLAGS")"
        "$TERRARIUM" server --settings "$ZOOCFG" | grep '^ssl\.'
        echo 'ssl.hostnameVerification=false' # the server is on this machine
    fi | sed 's/\\/&&/g' # escape backslashes for the properties format
}

# Sends a four-letter word and prints the response. Call zk_find_port first.
zk_ask() { # WORD
    local target=$address:$port
    case "$address" in *:*) target="[$address]:$port" ;; esac
    if [ "$secure" = true ]; then
        "$TERRARIUM" word --tls <(zk_keys) "$1" "$target"
    else
        "$TERRARIUM" word "$1" "$target"
    fi 2>/dev/null
}
