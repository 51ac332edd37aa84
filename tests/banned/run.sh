#!/bin/sh
# With this compiler, base/banned.h must accept harmless calls and reject the others. usage: run.sh COMPILER
set -u
cd "$(dirname "$0")/../.." || exit 70
. tests/support/lib.sh
compiles() { "$compiler" -std=gnu23 -O2 -fsyntax-only -I. -include base/banned.h "-D$1" tests/banned/use.c; }
compiler=$1

compiles 'USE=strlen("x")' || exit 1
for use in 'USE=malloc(1)' 'USE=free(0)' 'USE=time(0)' 'USE=clock_gettime(0, 0)' 'USE=rand()' 'USE=&qsort' 'USE=getenv("x")' \
    'USE=printf("x")' 'USE=&snprintf' USE_ATOI 'USE=read(0, 0, 0)'; do
    if compiles "$use" 2>/dev/null; then
        complain "base/banned.h accepts $use"
    fi
done
exit $failed
