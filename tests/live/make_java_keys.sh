#!/bin/sh
# Creates the key stores that only Java can write: server.jks and ca.jks in JKS format, and strange.jceks.
# usage: make_java_keys.sh DIRECTORY (after make_keys.sh). Exit code 1 means that keytool is missing.
set -eu
command -v keytool >/dev/null || { echo 'skipped: Java key stores, because keytool is not installed (Debian: default-jdk-headless)'; exit 1; }
cd "$1"
keytool -importkeystore -noprompt -srckeystore server.p12 -srcstorepass secret -destkeystore server.jks -deststoretype JKS \
    -deststorepass secret 2>/dev/null
keytool -importcert -noprompt -alias ca -file ca.pem -keystore ca.jks -storetype JKS -storepass secret 2>/dev/null
keytool -genkeypair -keyalg EC -alias a -dname CN=server -keystore strange.jceks -storetype JCEKS -storepass secret \
    -keypass secret 2>/dev/null
