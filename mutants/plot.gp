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
plot family("control") using 5:1:5:6:ytic(2) with xerrorbars pt 7 ps 0.7 lw 2 lc rgb "#999999" title "control", \
     family("zookeeper") using 5:1:5:6:ytic(2) with xerrorbars pt 7 ps 0.7 lw 2 lc rgb "#b2182b" title "of ZooKeeper's past", \
     family("classic") using 5:1:5:6:ytic(2) with xerrorbars pt 7 ps 0.7 lw 2 lc rgb "#2166ac" title "classic", \
     family("disk") using 5:1:5:6:ytic(2) with xerrorbars pt 7 ps 0.7 lw 2 lc rgb "#e08214" title "disk", \
     family("clock") using 5:1:5:6:ytic(2) with xerrorbars pt 7 ps 0.7 lw 2 lc rgb "#1b7837" title "clock", \
     family("limits") using 5:1:5:6:ytic(2) with xerrorbars pt 7 ps 0.7 lw 2 lc rgb "#8c6bb1" title "limits", \
     family("kept") using 5:1:5:6:ytic(2) with xerrorbars pt 7 ps 0.7 lw 2 lc rgb "#c51b7d" title "kept", \
     family("leases") using 5:1:5:6:ytic(2) with xerrorbars pt 7 ps 0.7 lw 2 lc rgb "#4eb3d3" title "leases", \
     family("sasl") using 5:1:5:6:ytic(2) with xerrorbars pt 7 ps 0.7 lw 2 lc rgb "#01665e" title "SASL", \
     family("byzantine") using 5:1:5:6:ytic(2) with xerrorbars pt 7 ps 0.7 lw 2 lc rgb "#543005" title "byzantine", \
     any_missed ? missed : "/dev/null" using 5:1:ytic(2) with points pt 2 ps 1 lw 2 lc rgb "#000000" title (any_missed ? "not found" : "")
