# Run by the build: writes OUTPUT, which defines FUNCTION of HEADER. That function returns the texts of the files PATHS
# by their NAMES.
set(code "#include \"${HEADER}\"\nconst std::map<std::string_view, std::string_view>& ${FUNCTION}() {\n")
string(APPEND code "  static const std::map<std::string_view, std::string_view> files{\n")
foreach(name path IN ZIP_LISTS NAMES PATHS)
  file(READ ${path} text)
  string(APPEND code "    {\"${name}\", R\"shipped(${text})shipped\"},\n")
endforeach()
file(WRITE ${OUTPUT} "${code}  };\n  return files;\n}\n")
