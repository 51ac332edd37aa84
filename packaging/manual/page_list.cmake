# The Markdown pages that are installed in share/doc/terrarium, each under its path in the repository.

# Sets `result` to their paths, relative to `root`. Further arguments are options of file(GLOB).
function(list_pages result root)
  set(trees docs cli live packaging protocol results scenarios sim tree)
  list(TRANSFORM trees REPLACE ".+" "${root}/\\0/*.md")
  file(GLOB_RECURSE in_trees RELATIVE "${root}" ${ARGN} ${trees})
  # These folders are not searched recursively, because builds leave third-party files in them.
  set(patterns ARCHITECTURE.md CHANGELOG.md CONTRIBUTING.md bench/attacks/README.md bench/fixes/README.md bench/search/README.md
               bench/incidents/README.md examples/*/README.md mutants/README.md sdk/pipe.md tests/README.md tests/products/README.md)
  list(TRANSFORM patterns PREPEND "${root}/")
  file(GLOB others RELATIVE "${root}" ${ARGN} ${patterns})
  set(${result} ${in_trees} ${others} README.md PARENT_SCOPE) # README.md is last: the build takes it as the sign of success
endfunction()
