# Run by the build: writes shipped_file.cc, with the text of the files NAMES of FOLDER.
set(code "#include \"cli/shipped_file.h\"\n#include \"base/check.h\"\n")
string(APPEND code "std::string millrace::cli::shipped_file(const std::string& name) {\n")
foreach(name IN LISTS NAMES)
  file(READ ${FOLDER}/${name} text)
  string(APPEND code "  if (name == \"${name}\") return R\"shipped(${text})shipped\";\n")
endforeach()
file(WRITE shipped_file.cc "${code}  CHECK_MSG(false, name);\n}\n")
