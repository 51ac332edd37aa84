#!/bin/bash
# The container's entry point. It generates /conf/zoo.cfg from the environment if the file is missing, and writes myid. The
# variables are those of the official ZooKeeper image: ZOO_MY_ID, ZOO_SERVERS ("server.1=zoo1:2888:3888;2181 server.2=..."),
# ZOO_TICK_TIME and so on. ZOO_CFG_EXTRA holds additional lines, separated by spaces.
set -eu
set -f # keep * literal, as in 4lw.commands.whitelist=*
conf=${ZOO_CONF_DIR:-/conf}
data=${ZOO_DATA_DIR:-/data}
datalog=${ZOO_DATA_LOG_DIR:-/datalog}
mkdir -p "$data" "$datalog"

# Files in volumes may belong to root or to another image's user. With `docker run --user`, their owner is not changed. As in the
# official image, the groups stay as they are, and so do the files in /conf, which are often mounted from the host.
as_server=(setpriv --reuid zookeeper --regid zookeeper --init-groups)
if [ "$(id -u)" = 0 ] && [ "${1:-}" = zkServer.sh ] && ! "${as_server[@]}" true; then
    echo 'entrypoint.sh: staying root, because this container may not change its user. Give it one: --user 1000' >&2
elif [ "$(id -u)" = 0 ] && [ "${1:-}" = zkServer.sh ]; then
    mkdir -p "${ZOO_LOG_DIR:-/logs}" || true
    find "$data" "$datalog" "${ZOO_LOG_DIR:-/logs}" ! -user zookeeper -exec chown -h zookeeper {} + || true # a mount may be read-only
    if [ ! -f "$conf/zoo.cfg" ] && ! "${as_server[@]}" test -w "$conf"; then chown zookeeper "$conf" || true; fi
    exec "${as_server[@]}" "$0" "$@"
fi

# With a read-only root, or as another user, only the volumes can be written. The file then outlives its container, so each
# start generates it again. zkEnv.sh finds it there.
generated=$conf/zoo.cfg
if [ ! -f "$generated" ] && [ ! -w "$conf" ]; then
    generated=$data/generated/zoo.cfg
    mkdir -p "$data/generated"
    rm -f "$generated"
fi

# zkServer.sh reads ZOOCFGDIR, in which a user may have mounted another configuration.
[ -f "${ZOOCFGDIR:-$conf}/${ZOOCFG:-zoo.cfg}" ] || ZOOCFGDIR=$conf
export ZOOCFGDIR=${ZOOCFGDIR:-$conf}

# Prints the words of ZOO_CFG_EXTRA, one a line. Compose keeps the quotes in - ZOO_CFG_EXTRA="a=1 b=2", so Apache does not
# understand the first and the last setting. They count here, with the prefix that makes the server report the difference.
extra_lines() {
    local words i
    if [[ $ZOO_CFG_EXTRA != \"*\" ]]; then
        # shellcheck disable=SC2086
        printf '%s\n' $ZOO_CFG_EXTRA
        return
    fi
    echo 'entrypoint.sh: remove the quotes around ZOO_CFG_EXTRA: with them, Apache ZooKeeper ignores its first and last setting' >&2
    read -r -d '' -a words <<<"${ZOO_CFG_EXTRA:1:-1}" || true
    for i in "${!words[@]}"; do
        if ((i == 0 || i == ${#words[@]} - 1)) && ! [[ ${words[i]} =~ ^(#|(zookeeper|terrarium|server|group|weight)\.) ]]; then
            printf zookeeper.
        fi
        printf '%s\n' "${words[i]}"
    done
}

# Prints the Java properties that zkServer.sh will find, in the environment and in files such as java.env.
java_properties() (
    set +euf --
    PATH=$PATH:$(dirname "$(readlink -f "$0")")/../bin
    # shellcheck source=bin/zkEnv.sh
    . zkEnv.sh >/dev/null && zk_java_options "$SERVER_JVMFLAGS $JVMFLAGS"
)

if [ ! -f "$generated" ]; then
    servers=${ZOO_SERVERS:-server.1=localhost:2888:3888;2181}
    [[ $servers != \"*\" ]] || servers=${servers:1:-1}
    extra=$(ZOO_CFG_EXTRA=${ZOO_CFG_EXTRA:-} extra_lines)
    flags=$(printf '%s\n' "$@")
    [[ ${1:-} = *terrarium ]] || flags+=$'\n'$(java_properties 2>/dev/null || true) # zkServer.sh reports their errors
    setting() { # KEY VALUE, unless ZOO_CFG_EXTRA has it
        [[ $'\n'$extra = *$'\n'"$1="* ]] || printf '%s=%s\n' "$1" "$2"
    }
    default() { # KEY VALUE of Terrarium's, unless the user sets the key anywhere: a line of zoo.cfg would override a flag
        grep -qE "^(--set=|-Dzookeeper\.|zookeeper\.)?$1[=:]" <<<"$flags"$'\n'"$extra" || setting "$1" "$2"
    }
    (umask o= && rm -f "$generated.new" && : >"$generated.new") # ZOO_CFG_EXTRA may have passwords
    {
        setting dataDir "$data"
        setting dataLogDir "$datalog"
        setting tickTime "${ZOO_TICK_TIME:-2000}"
        setting initLimit "${ZOO_INIT_LIMIT:-5}"
        setting syncLimit "${ZOO_SYNC_LIMIT:-2}"
        setting autopurge.snapRetainCount "${ZOO_AUTOPURGE_SNAPRETAINCOUNT:-3}"
        setting autopurge.purgeInterval "${ZOO_AUTOPURGE_PURGEINTERVAL:-0}"
        setting maxClientCnxns "${ZOO_MAX_CLIENT_CNXNS:-60}"
        setting standaloneEnabled "${ZOO_STANDALONE_ENABLED:-true}"
        setting admin.enableServer "${ZOO_ADMINSERVER_ENABLED:-true}"
        # shellcheck disable=SC2086 # spaces separate the lines
        printf '%s\n' $servers
        if [ -n "${ZOO_4LW_COMMANDS_WHITELIST:-}" ]; then
            setting 4lw.commands.whitelist "$ZOO_4LW_COMMANDS_WHITELIST"
        else
            default 4lw.commands.whitelist srvr,ruok
        fi
        # Readiness checks use /commands/ruok. Other hosts need no other command.
        default terrarium.adminRemote ruok
        # A new container gets a new zoo.cfg, so only the data volume can keep a membership.
        if grep -qiE 'reconfigEnabled[=:]' <<<"$flags"$'\n'"$extra"; then default terrarium.rewriteConfig false; fi
        # Compose files for the ZooKeeper 3.4 image have no client port in their server lines.
        if ! [[ "$servers $extra" =~ \;|[cC]lientPort[=:] ]]; then
            echo "entrypoint.sh: ZOO_SERVERS has no client port, so the server uses ${ZOO_PORT:-2181}; Apache's image opens none" >&2
            setting clientPort "${ZOO_PORT:-2181}"
        fi
        [ -z "$extra" ] || printf '%s\n' "$extra"
    } >"$generated.new"
    # The file is written only once, so a kill or a power loss must not leave a part of it.
    sync "$generated.new"
    mv -T "$generated.new" "$generated"
fi
# A mounted file that does not mention the admin port would keep it on loopback, where no readiness check reaches it.
# shellcheck disable=SC2031 # java_properties is meant to change nothing here
config=$ZOOCFGDIR/${ZOOCFG:-zoo.cfg}
[ -f "$config" ] || config=$generated
# shellcheck disable=SC2031
if [[ ${1:-} = *zkServer.sh ]] && ! { cat "$config" && echo && java_properties; } 2>/dev/null |
    grep -qE '^[^#!]*(admin\.(enableServer|serverAddress|needClientAuth)|terrarium\.adminRemote)'; then
    export SERVER_JVMFLAGS="-Dzookeeper.terrarium.adminRemote=ruok ${SERVER_JVMFLAGS:-}"
fi
if [ ! -f "$data/myid" ]; then
    # A power loss must not leave the file empty, because the server would then never start again.
    printf '%s\n' "${ZOO_MY_ID:-1}" >"$data/myid.new"
    sync "$data/myid.new"
    mv "$data/myid.new" "$data/myid"
elif [ "$(cat "$data/myid")" != "${ZOO_MY_ID:-$(cat "$data/myid")}" ]; then
    echo "entrypoint.sh: ignoring ZOO_MY_ID=$ZOO_MY_ID, because $data/myid already contains $(cat "$data/myid")" >&2
fi
# Published ports do not reach the container's loopback address, to which `test-server --host localhost` would bind.
if [ $# -gt 2 ] && [ "$2" = test-server ]; then
    case " $*" in
    *' --host'*)
        program=$1
        shift 2
        set -- "$program" test-server --bind 0.0.0.0 "$@"
        ;;
    esac
fi
exec "$@"
