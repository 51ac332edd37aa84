# Chooses the backend of live/kerberos/. The build needs only MIT's headers, because programs load the library at run time.
# Sets kerberos_folders, relative to the source directory, and kerberos_includes.
option(TERRARIUM_KERBEROS "support Kerberos (SASL's GSSAPI) if MIT's headers are installed" ON)
find_path(TERRARIUM_KERBEROS_HEADERS gssapi/gssapi_ext.h PATH_SUFFIXES mit-krb5)
if(TERRARIUM_KERBEROS AND TERRARIUM_KERBEROS_HEADERS)
  set(kerberos_folders live/kerberos live/kerberos/mit)
  set(kerberos_includes ${TERRARIUM_KERBEROS_HEADERS})
else()
  message(STATUS "Terrarium is built without Kerberos, which needs libkrb5-dev and TERRARIUM_KERBEROS=ON")
  set(kerberos_folders live/kerberos live/kerberos/none)
  set(kerberos_includes "")
endif()
