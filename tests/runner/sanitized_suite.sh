#!/bin/sh
# Runs the libcheck suite CK_RUN_SUITE of a sanitizer build. usage: sanitized_suite.sh PROGRAM
# The search for leaks at each exit takes longer than most tests, so the tests of a suite share one process. A leak of any of
# them still shows at its end.
case $CK_RUN_SUITE in
client | client_login | client_seek | client_watch | wire_vote) ;; # their helpers keep an object until the process ends
*) export CK_FORK=no ;;
esac
exec "$1"
