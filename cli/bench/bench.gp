# The picture of `terrarium bench --plot`. bench_pictures.c first sets the terminal and defines:
#   heading, systems, rounds, bound_ms (0 without a sweep), seconds, kill_every (0 without a kill), freezes, the longest outage_ms,
#   and the names name1 and name2
#   $runsN      round, operations per second, p99 in ms, 1 if it is the best of a sweep
#   $ranksN     1 / (1 - percentile), latency in ms
#   $secondsN   second, operations, errors, median, p99 and maximum in ms, 1 if the leader was killed
#   $killsN     second of a kill, its outage in ms
colour(i) = i == 1 ? "#2166ac" : "#d58936"
name(i) = i == 1 ? name1 : name2
data(block, i) = sprintf("$%s%d", block, i)
set grid y lc rgb "#dddddd"
set border 3
set tics nomirror
set key below horizontal samplen 2
set multiplot layout 2,2 title heading

set title "Latency by percentile".(bound_ms > 0 ? ", at the highest rate" : rounds > 1 ? ", all rounds" : "")
set logscale xy
set xrange [2:10000]
set yrange [*:*]
set xtics ("50%%" 2, "90%%" 10, "99%%" 100, "99.9%%" 1000, "99.99%%" 10000)
set ylabel "ms"
set format y "%g"
plot for [i=1:systems] data("ranks", i) using 1:2 with lines lw 2 lc rgb colour(i) title name(i)
unset logscale
set xtics autofreq

if (bound_ms > 0) {
    set title "99th percentile by the operations per second"
    set logscale y
    set xrange [0:*]
    set format x "%.0f"
    set xtics rotate by 30 right
    plot bound_ms with lines dt 2 lc rgb "#666666" title "bound", \
         for [i=1:systems] data("runs", i) using 2:3 with linespoints pt 7 ps 0.5 lw 2 lc rgb colour(i) title name(i), \
         for [i=1:systems] data("runs", i) using 2:($4 > 0 ? $3 : NaN) with points pt 6 ps 1.6 lw 2 lc rgb colour(i) notitle
    unset logscale
    set xtics norotate center format "%g"
} else { if (kill_every > 0) {
    fault = freezes ? "freeze" : "kill"
    set title "Outage after each ".fault.(rounds > 1 ? ", in the last round" : "")
    set xrange [kill_every * 0.4:seconds + kill_every * 0.1]
    set logscale y
    set yrange [1:outage_ms * 3]
    set xtics kill_every * (1 + seconds / kill_every / 12)
    set xlabel "time of the ".fault." in seconds"
    set style fill solid 0.9 noborder
    set boxwidth 0.35 * kill_every
    place(second, i) = second + (i - (systems + 1) / 2.0) * 0.37 * kill_every
    plot for [i=1:systems] data("kills", i) using (place($1, i)):2 with boxes lc rgb colour(i) title name(i), \
         for [i=1:systems] data("kills", i) using (place($1, i)):2:(seconds / kill_every > 12 ? "" : sprintf("%.0f", $2)) \
             with labels offset 0,0.6 notitle
    unset logscale
    set xtics autofreq
} else {
    set title rounds > 1 ? "Operations per second in each round" : "Operations per second"
    set xrange [0.4:rounds + 0.6]
    set yrange [0:*]
    set xtics 1 + rounds / 12 format (rounds > 1 ? "%g" : "")
    set ylabel ""
    set format y "%.0f"
    set style fill solid 0.9 noborder
    set boxwidth 0.35
    plot for [i=1:systems] data("runs", i) using ($1 + (i - (systems + 1) / 2.0) * 0.37):2 with boxes lc rgb colour(i) title name(i)
    set xtics autofreq format "%g"
} }

period = bound_ms > 0 ? ", at the highest rate" : rounds > 1 ? ", in the last round" : ""
set title "Operations in each second".period
set xrange [0:seconds]
set yrange [0:*]
set xlabel "seconds"
set ylabel ""
set format y "%.0f"
set offsets 0, 0, graph 0.05, 0
plot for [i=1:systems] data("seconds", i) using ($1 - 0.5):2 with linespoints pt 7 ps 0.4 lw 2 lc rgb colour(i) title name(i), \
     for [i=1:systems] data("seconds", i) using ($1 - 0.5):($3 > 0 ? $3 : NaN) with points pt 2 lw 2 lc rgb colour(i) \
         title (errors && i == 1 ? "errors" : ""), \
     $seconds1 using ($1 - 1):($7 > 0 ? 0 : NaN) with points pt 9 ps 1.2 lc rgb "#b2182b" title (kill_every > 0 ? (freezes ? "leader frozen" : "leader killed") : "")

set title "Median (dashed) and maximum latency".period
set logscale y
set yrange [*:*]
set ylabel "ms"
set format y "%g"
plot for [i=1:systems] data("seconds", i) using ($1 - 0.5):6 with linespoints pt 7 ps 0.4 lw 2 lc rgb colour(i) title name(i), \
     for [i=1:systems] data("seconds", i) using ($1 - 0.5):4 with lines dt 2 lw 1.5 lc rgb colour(i) notitle
unset multiplot
