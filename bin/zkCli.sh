#!/usr/bin/env bash
# zkCli.sh - start the interactive client, with the options of ZooKeeper's script of that name. It takes the settings for TLS
# (-Dzookeeper.client.secure=true -Dzookeeper.ssl...) and SASL (-Djava.security.auth.login.config=FILE) from CLIENT_JVMFLAGS and
# JVMFLAGS, which java.env may also set.
# shellcheck source=bin/zkEnv.sh
. "$(dirname "$(readlink -f "$0")")/zkEnv.sh"

sasl='sasl\.client|server\.(principal|realm)'
mapfile -t settings < <(zk_properties "zookeeper\.($sasl)" "$JAVA_TOOL_OPTIONS"
    zk_properties "zookeeper\.(client\.|ssl\.|$sasl)" "$CLIENT_JVMFLAGS $JVMFLAGS"
    zk_sasl_properties "$JAVA_TOOL_OPTIONS $CLIENT_JVMFLAGS $JVMFLAGS")
# As Apache's shell does, it continues without a login if the JAAS file or its credentials are unusable.
exec "$TERRARIUM" cli -Dterrarium.sasl.optional=true "${settings[@]/#/-D}" -verbose "$@"
