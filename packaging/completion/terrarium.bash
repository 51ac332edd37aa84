# Completion for bash: terrarium, zkServer.sh and zkCli.sh. It reads commands, options and scenario names from the program
# on the command line, so it is always up to date. bash-completion loads this file by the command's name; you can also source it.
# shellcheck shell=bash

# Sets COMPREPLY to the given words that begin with the word being completed.
_terrarium_words() {
    mapfile -t COMPREPLY < <(compgen -W "$1" -- "$word")
}

# Completes local scenario files and directories, and the bundled scenarios, one directory at a time.
_terrarium_scenarios() {
    local name rest
    mapfile -t COMPREPLY < <(
        compgen -d -S / -- "$word"
        compgen -f -X '!*.scn' -- "$word"
        "$program" sim list --names 2>/dev/null </dev/null | while read -r name; do
            if [[ $name == "$word"* ]]; then
                rest=${name#"$word"}
                if [[ $rest == */* ]]; then name=$word${rest%%/*}/; fi
                echo "$name"
            fi
        done | uniq
    )
    if [[ ${#COMPREPLY[@]} == 1 && ${COMPREPLY[0]} == */ ]]; then compopt -o nospace 2>/dev/null; fi
}

# Completes the value of an option if its help lists the choices, as in --trace none|roles|messages|full.
_terrarium_value() { # OPTION HELP
    local line
    while read -r line; do
        if [[ ", $line" =~ ,\ $1(,\ --[a-z-]+)?\ ([^ ]+)(\ \ |$) ]]; then
            if [[ ${BASH_REMATCH[2]} == *'|'* ]]; then _terrarium_words "${BASH_REMATCH[2]//|/ }"; fi
            return 0 # nothing: the shell offers files
        fi
    done <<<"$2"
    return 1
}

_terrarium() {
    if [[ ${COMP_WORDS[1]} == help && $COMP_CWORD -gt 1 ]]; then # "help server" is completed as "server"
        COMP_WORDS=("${COMP_WORDS[0]}" "${COMP_WORDS[@]:2}") COMP_CWORD=$((COMP_CWORD - 1))
    fi
    local program=${COMP_WORDS[0]/#\~/$HOME} word=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD - 1]}
    local commands help options first=2
    local -a command=("${COMP_WORDS[1]}")
    COMPREPLY=()
    if [[ $word == = ]]; then word=; elif [[ $before == = ]]; then before=${COMP_WORDS[COMP_CWORD - 2]}; fi # --trace=full
    case "${program##*/}" in
    zkServer.sh)
        if [[ $COMP_CWORD == 1 || ${COMP_WORDS[COMP_CWORD - 2]} == --config ]]; then
            help=$("$program" --help 2>&1 </dev/null)
            [[ $help =~ \{([^}]*)\} ]] && _terrarium_words "--config ${BASH_REMATCH[1]//|/ }"
        fi
        return
        ;;
    zkCli.sh) command=() first=1 ;;
    *)
        commands=$("$program" --help 2>/dev/null </dev/null | sed -n 's/^  \([a-z][a-z -]*[a-z]\)  .*/\1/p')
        if [[ $COMP_CWORD == 1 ]]; then
            _terrarium_words "$(cut -d ' ' -f 1 <<<"$commands" | uniq) help --help --version"
            return
        elif [[ ${command[0]} == sim && $COMP_CWORD == 2 ]]; then
            _terrarium_words "$(sed -n 's/^sim //p' <<<"$commands") --help"
            return
        elif [[ ${command[0]} == sim ]]; then
            command+=("${COMP_WORDS[2]}") first=3
        fi
        grep -qxF -- "${command[*]}" <<<"$commands" || return
        ;;
    esac
    help=$("$program" "${command[@]}" --help-all 2>/dev/null </dev/null)
    options=$(sed -nE 's/^  (-[A-Za-z], )?(--?[A-Za-z][A-Za-z-]*).*/\1\2/p' <<<"$help" | tr -d ,)
    if [[ $before == -* ]] && _terrarium_value "$before" "$help"; then
        return
    elif [[ $word == -* ]]; then
        _terrarium_words "$options --help --help-all"
    elif [[ $COMP_CWORD == "$first" && $help =~ ^usage:\ terrarium\ ${command[*]}\ ([a-z]+(\|[a-z]+)+) ]]; then
        _terrarium_words "${BASH_REMATCH[1]//|/ }" # bench write|read|mixed|idle
    elif [[ ${command[0]} == sim ]]; then
        _terrarium_scenarios
    fi
}
complete -o bashdefault -o default -F _terrarium terrarium zkCli.sh zkServer.sh
