/* view_module.c - embeds the simulator for web pages, if the build has one. */
#include "sim/report/view/view_files.h"

#ifdef VIEW_MODULE_FILE
const uint8_t view_module[] = {
#embed VIEW_MODULE_FILE
};
const size_t view_module_len = sizeof(view_module);
#else
const uint8_t view_module[1];
const size_t view_module_len = 0;
#endif
