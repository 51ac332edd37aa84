#!/bin/sh
# Tests what `cmake --install` puts under a prefix: the manual, man pages, completion, examples, and the client library
# through pkg-config, find_package and FetchContent. uninstall.sh must remove all of it and nothing else.
# usage: prefix.sh [BUILD-DIRECTORY [--whole]]
# --whole adds FetchContent, which compiles the library again, and the parts that a lean build lacks.
set -u
cd "$(dirname "$0")/../.." || exit 70
. tests/support/lib.sh
source=$(pwd)
build=$(cd "${1:-build}" && pwd) || exit 70
whole=${2:-}
make_work_on_disk
export LC_ALL=C.UTF-8 HOME="$work"

prefix=$work/prefix
examples=$prefix/share/doc/terrarium/examples
mkdir -p "$prefix/bin" "$prefix/share/terrarium/data"
echo 'of the user' | tee "$prefix/bin/tool" >"$prefix/share/terrarium/data/log.1"
cmake --install "$build" --prefix "$prefix" >"$work/install.log" 2>&1 || { cat "$work/install.log"; exit 1; }
PATH=$prefix/bin:$PATH
export PKG_CONFIG_PATH="$prefix/lib/pkgconfig"

# --- the manual: every page is there, and every relative link and picture leads to an installed file ---
manual=$prefix/share/doc/terrarium
for page in README.md CHANGELOG.md sdk/pipe.md $(find docs protocol results sim -name '*.md'); do
    [ -s "$manual/$page" ] || { complain "$page is not installed"; continue; }
    # Code can look like a link.
    sed -E '/^ *```/,/^ *```/d; s/`[^`]*`//g' "$manual/$page" | grep -oE '\]\([^)# ]+' | cut -c 3- | grep -vE '^[a-z]+:' >"$work/links"
    while read -r target; do
        [ -e "$(dirname "$manual/$page")/$target" ] || complain "the installed $page has a dead link to $target"
    done <"$work/links"
done

# --- the web pages of the installed program and the tour ---
if [ -n "$whole" ]; then
    tests/packaging/pages.sh "$prefix" || complain 'the web pages'
fi

for tool in man mandoc zsh; do
    command -v $tool >/dev/null || echo "skipped: the checks with $tool, which is not installed"
done

# --- man pages: one a command and one a script, with every option, and no word from those who check them ---
"$prefix/bin/terrarium" --help | sed -n 's/^  \([a-z][a-z -]*[a-z]\)  .*/\1/p' >"$work/commands"
[ "$(wc -l <"$work/commands")" -ge 16 ] || complain "--help names $(wc -l <"$work/commands") commands"
while read -r command; do
    page=$prefix/share/man/man1/terrarium-$(echo "$command" | tr ' ' -).1.gz
    [ -s "$page" ] || { complain "there is no $page"; continue; }
    # shellcheck disable=SC2086
    terrarium $command --help-all </dev/null | sed -nE 's/^  (-[A-Za-z], )?(--?[A-Za-z][A-Za-z-]*).*/\2/p' >"$work/options"
    if command -v man >/dev/null; then
        man -l "$page" 2>&1 | col -b >"$work/page"
        while read -r option; do
            grep -qE -- "^ +(-[A-Za-z], )?$option( |=|$)" "$work/page" || complain "$page says nothing of $option"
        done <"$work/options"
    fi
done <"$work/commands"
for script in "$prefix"/bin/zk*.sh; do
    [ -s "$prefix/share/man/man1/$(basename "$script").1.gz" ] || complain "there is no page of $script"
done
for page in "$prefix"/share/man/man1/*.1.gz; do
    if command -v man >/dev/null; then said=$(MANROFFSEQ='' man --warnings -l "$page" 2>&1 >/dev/null); [ -z "$said" ] || complain "$said"; fi
    if command -v mandoc >/dev/null; then mandoc -T lint "$page" >"$work/lint" || complain "$(cat "$work/lint")"; fi
done

# --- completion: commands, options and scenarios, in each shell that is here ---
cat >"$work/complete.bash" <<'END'
source "$1/share/bash-completion/completions/terrarium" || exit 1
shift
complete -p "$1" >/dev/null || exit 1
COMP_WORDS=("$@") COMP_CWORD=$(($# - 1))
_terrarium
printf '%s\n' "${COMPREPLY[@]}"
END
completes() { # WANTED WORD...
    wanted=$1
    shift
    bash "$work/complete.bash" "$prefix" "$@" 2>&1 | sort | grep -v '/$' | tr '\n' ' ' >"$work/offered"
    [ "$(cat "$work/offered")" = "$wanted " ] || complain "bash offers '$(cat "$work/offered")' for: $*"
}
completes "$(sed -n 's/^\(s[a-z-]*\).*/\1/p' "$work/commands" | sort -u | paste -sd ' ')" terrarium s
completes 'shrink' terrarium sim shr
completes 'recover' terrarium help rec
completes '--accept-unsupported --check --guest --help --help-all --pipe --program --program-memory --programs' terrarium sim explain --
completes '--seed --seeds' terrarium sim run --see
completes '--set --settings' terrarium server --set
completes 'start start-foreground status stop' zkServer.sh st
completes '-server' zkCli.sh -s
completes '' terrarium nonsense --
completes 'failover/behind_diff' terrarium sim run failover/behind_d
for command in terrarium zkCli.sh zkServer.sh; do
    [ -s "$prefix/share/bash-completion/completions/$command" ] || complain "bash finds no completion of $command"
done
if command -v zsh >/dev/null; then
    # At a terminal of its own. ^U empties the line, and what was offered stands below it.
    cat >"$work/complete.zsh" <<'END'
zmodload zsh/zpty
zpty shell "TERM=dumb zsh -f -i"
zpty -w shell "fpath=($1/share/zsh/site-functions \$fpath); autoload -U compinit; compinit -D -u; PROMPT='<''<'"
zpty -r -m shell line '*<<*' || exit 1
shift
for typed in "$@"; do
    zpty -w -n shell "$typed"$'\t\t'
    zpty -w shell $'\C-u'"print do''ne"
    zpty -r -m shell line '*done*<<*' && print -r -- "$line"
done
zpty -d shell
END
    timeout 60 zsh -f "$work/complete.zsh" "$prefix" 'terrarium sn' 'terrarium sim run --see' 'zkServer.sh st' >"$work/offered" 2>&1
    for word in 'snapshot' '--seeds  *-- [a-z]' 'start-foreground'; do
        grep -q -e "$word" "$work/offered" || complain "zsh does not offer '$word': $(cat -v "$work/offered")"
    done
fi

# --- programs on the client library; each example begins with the line that builds it ---
for name in greet workers; do
    line=$(sed -n 's/^ \* *\(cc .*\)/\1/p' "$examples/$name.c")
    (mkdir -p "$work/$name" && cd "$work/$name" && cp "$examples/$name.c" . && sh -c "$line" && [ -x "$name" ]) || complain "$name.c: $line"
done
consume() { # NAME OPTION...: tests/packaging/consumer, built in a directory of that name
    directory=$work/$1
    shift
    { cmake -S tests/packaging/consumer -B "$directory" -DEXAMPLES="$examples" "$@" && cmake --build "$directory" -j 2; } \
        >"$directory.log" 2>&1 || { complain "$*:"; tail -n 30 "$directory.log"; return; }
    "$directory/greet" 127.0.0.1:x 2>&1 | grep -q 'greet: ' || complain "$*: greet does not run"
}
consume found -DCMAKE_PREFIX_PATH="$prefix"
if [ -n "$whole" ]; then
    consume fetched -DFETCH="$source" -DCMAKE_BUILD_TYPE=Debug
    if find "$work/fetched" -name '*.o' ! -path '*/live/kerberos/*' | grep -E '/(sim|cli|live|tests|bench|server|zab)/'; then complain 'FetchContent builds what is not needed'; fi
fi

# --- and away with it ---
(cd "$work" && cmake --install "$build" --prefix prefix) >"$work/again.log" 2>&1 || complain "$(tail -n 5 "$work/again.log")" # the list stays whole
echo '# mine' >>"$prefix/share/terrarium/zoo_sample.cfg"
sh "$prefix/share/terrarium/uninstall.sh" >"$work/uninstall.log" 2>&1 || complain "$(cat "$work/uninstall.log")"
grep -q '^share/terrarium/zoo_sample.cfg: not removed, because it was modified$' "$work/uninstall.log" || complain "$(cat "$work/uninstall.log")"
left=$(cd "$prefix" && find . ! -type d | sort | tr '\n' ' ')
[ "$left" = './bin/tool ./share/terrarium/data/log.1 ./share/terrarium/zoo_sample.cfg ' ] || complain "after uninstall there is: $left"
[ ! -e "$prefix/lib" ] || complain "uninstall leaves $prefix/lib"

[ $failed = 0 ] && echo 'prefix: what is installed works, and goes'
exit $failed
