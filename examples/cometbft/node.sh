#!/bin/sh
# usage: node.sh ID NAME DATA. A twin has the signing key of its original, and makes its own network key.
[ -e "$3/copied" ] || { cp -r "found/keys/node$(($1 - 1))/." "$3" && sync && touch "$3/copied" && sync; } || exit
[ "$2" = "n$1" ] || export CMT_NODE_KEY_FILE=config/twin_key.json
export CMT_P2P_PERSISTENT_PEERS_MAX_DIAL_PERIOD=2s CMT_LOG_LEVEL='consensus:info,*:error'
exec ./cometbft node --home "$3" --proxy_app kvstore --p2p.pex=false
