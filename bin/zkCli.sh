#!/usr/bin/env bash
# zkCli.sh - start the interactive client, with the options of ZooKeeper's script of that name. It takes the settings for TLS
# (-Dzookeeper.client.secure=true -Dzookeeper.ssl...) and SASL (-Djava.security.auth.login.config=FILE) from CLIENT_JVMFLAGS and
# JVMFLAGS, which java.env may also set.
# shellcheck source=bin/zkEnv.sh
. "$(dirname "$(readlink -f "$0")")/zkEnv.sh"

mapfile -t settings < <(zk_properties 'zookeeper\.(client\.|ssl\.|sasl\.client|server\.(principal|realm))' "$CLIENT_JVMFLAGS $JVMFLAGS"
    zk_sasl_properties "$JAVA_TOOL_OPTIONS $CLIENT_JVMFLAGS $JVMFLAGS")
exec "$TERRARIUM" cli "${settings[@]/#/-D}" -verbose "$@"
