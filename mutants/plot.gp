# Draws results/mutants.svg from results/mutants.tsv: how many random worlds it takes to catch each mutant, median and
# nine tenths, the hardest on top. Called by tools/mutants, in the root of the source.
set terminal svg size 960,2800 font "sans,12" background "white" noenhanced
set output "results/mutants.svg"
set datafile separator "\t"
# Rows in order, with their place in front, of which CONDITION holds. Columns: place, name, family, blocks, worlds, worlds p90, ..., check at 9.
rows(condition) = sprintf("< grep -v '^#' results/mutants.tsv | tail -n +2 | tr -d '>' | sort -t '\t' -k 4,4n -k 5,5n -k 1,1 | awk -F '\t' '{print NR \"\\t\" $0}' | awk -F '\t' '%s'", condition)
family(name) = rows(sprintf("$9 != \"not caught\" && $3 == \"%s\"", name))
missed = rows("$9 == \"not caught\"")
count = system("grep -v '^#' results/mutants.tsv | tail -n +2 | wc -l") + 0
any_missed = system("grep -c 'not caught' results/mutants.tsv") + 0
set title "Random worlds until a bug that was put back is caught"
set logscale x
set xrange [0.8:*]
set yrange [0.3:count + 0.7]
set xlabel "worlds: median, and a line up to nine tenths"
set grid x lc rgb "#bbbbbb"
set ytics font "sans,10" scale 0
set key inside bottom right vertical Left reverse samplen 2 spacing 1.4
set bars 0
families = system("grep -v '^#' results/mutants.tsv | tail -n +2 | grep -v 'not caught' | cut -f 2 | sort -u | paste -sd ' '")
colours = "#543005 #2166ac #1b7837 #999999 #6a3d9a #e08214 #a6761d #c51b7d #4eb3d3 #8c6bb1 #01665e #b2182b"
colour(i) = word(colours, (i - 1) % words(colours) + 1)
plot for [i = 1:words(families)] family(word(families, i)) using 5:1:5:6:ytic(2) with xerrorbars pt 7 ps 0.7 lw 2 \
         lc rgb colour(i) title word(families, i), \
     any_missed ? missed : "/dev/null" using 5:1:ytic(2) with points pt 2 ps 1 lw 2 lc rgb "#000000" title (any_missed ? "not found" : "")
