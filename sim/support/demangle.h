/* demangle.h - turns the symbol of a C++ or Rust function into its qualified name.
 *
 * The name is part of the title of a finding. It must not depend on the version of a library or of
 * c++filt, and neither of those reads a symbol that has been cut off. */
#ifndef SIM_SUPPORT_DEMANGLE_H
#define SIM_SUPPORT_DEMANGLE_H

#include "base/text.h"

/* Append a name such as "store::Log::apply", without parameters, template arguments and Rust's
 * hash. It ends with "..." if only its start can be read. Any other text is appended unchanged. */
void demangle_put(struct text *text, const char *symbol);

#endif
