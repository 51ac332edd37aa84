#!/bin/sh
# usage: ./node.sh ID NAME DATA [BINARY]. A twin has the signing key of its original, and makes its own network key.
cd "${0%/*}" || exit
[ -e "$3/copied" ] || { cp -r "found/keys/node$(($1 - 1))/." "$3" && sync && touch "$3/copied" && sync; } || exit
[ "$2" = "n$1" ] || export CMT_NODE_KEY_FILE=config/twin_key.json
export CMT_P2P_PERSISTENT_PEERS_MAX_DIAL_PERIOD=2s CMT_LOG_LEVEL='consensus:info,*:error'
# The application kvstore would remove a validator that equivocates, which would end the test of its twin.
exec "${4:-./cometbft}" node --home "$3" --proxy_app noop --p2p.pex=false
