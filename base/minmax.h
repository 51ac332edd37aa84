/* minmax.h - the smaller and the larger of two values. Each may evaluate an argument twice. */
#ifndef BASE_MINMAX_H
#define BASE_MINMAX_H

/* <sys/param.h> defines the same two, and some system headers include it. */
#ifndef MIN
#define MIN(a, b) (((a) < (b)) ? (a) : (b))
#endif
#ifndef MAX
#define MAX(a, b) (((a) > (b)) ? (a) : (b))
#endif

#endif
