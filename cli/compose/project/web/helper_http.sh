# The other scripts include this file. They run on the client c1, with the bash and the curl of your machine.
# shellcheck shell=bash source-path=SCRIPTDIR
. "${0%/*}/helper_app.sh"

HOSTS=(@HOSTS@)
PORT=@PORT@

# request METHOD PATH [OPTION OF CURL...] prints the body of the response, and succeeds if its status is 2xx.
# It also sets STATUS, which is 000 without a complete response. A request that has failed may still have taken effect.
request() {
    local response cause=
    response=$(curl --disable --silent --insecure --max-time 5 --write-out '%{http_code}' \
        --header 'Host: localhost' --request "$1" "@SCHEME@://${HOSTS[RANDOM % ${#HOSTS[@]}]}:$PORT$2" "${@:3}") || {
        case $? in 7) cause=' (no connection)' ;; 28) cause=' (no response in time)' ;; esac
        response=000
    }
    STATUS=${response: -3}
    echo "$1 $2: $STATUS$cause" >&2
    printf '%s' "${response%???}"
    [[ $STATUS == 2* ]]
}

# A redirect or a request to log in is an answer too.
answers() {
    request GET "$PAGE" >/dev/null
    [[ $STATUS == [234]* ]]
}

# retry COMMAND... runs the command until it succeeds, for at least a minute. Waiting costs no CPU time, but attempts do.
retry() {
    local seconds
    for seconds in 1 3 8 18 30; do
        "$@" && return
        sleep "$seconds"
    done
    "$@"
}

fail() {
    echo "error: $*" >&2
    exit 1
}
