/* The interface for the bindings of other languages, such as Python, Java and Go. This header includes all of it, and
 * motet/motet.h. Programs in C and C++ do not need it.
 *
 * The headers in motet/binding/ have NO PROMISE OF COMPATIBILITY. Their functions, constants and layouts can change in
 * any release, without a new MOTET_ABI_VERSION, because they follow the inside of the engine. So a binding must refuse
 * a library whose motet_version_string() is not the MOTET_VERSION_STRING that it was built with.
 */
#ifndef MOTET_BINDING_BINDING_H
#define MOTET_BINDING_BINDING_H

#include <motet/binding/direct.h>
#include <motet/binding/dispatcher.h>
#include <motet/binding/meter.h>
#include <motet/binding/step.h>
#include <motet/binding/support.h>
#include <motet/motet.h>

#endif
