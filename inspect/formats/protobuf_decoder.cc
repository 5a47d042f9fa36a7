#include "inspect/formats/protobuf_decoder.h"

#include <fmt/format.h>
#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/util/json_util.h>

#include <algorithm>

#include "base/check.h"
#include "base/utf8.h"
#include "inspect/decode_limits.h"
#include "inspect/formats/json_output.h"
#include "inspect/formats/protobuf_imports.h"
#include "proto/kafka/records/varint.h"
#include "security/base64.h"

namespace millrace::inspect {
namespace {

namespace pb = google::protobuf;
using MessageProtos = pb::RepeatedPtrField<pb::DescriptorProto>;

struct FirstProtoError final : pb::io::ErrorCollector, pb::DescriptorPool::ErrorCollector {
  void AddError(int line, int /*column*/, const std::string& what) override {
    if (message.empty()) message = fmt::format("line {}: {}", line + 1, what);
  }
  void AddError(const std::string& /*file*/, const std::string& element,
                const pb::Message* /*descriptor*/, ErrorLocation /*location*/,
                const std::string& what) override {
    if (message.empty()) message = fmt::format("{}: {}", element, what);
  }

  std::string message;
};

/// The parser recurses without a limit, and aborts on some tokens that the tokenizer has rejected.
Status check_proto_tokens(const std::string& text) {
  FirstProtoError error;
  pb::io::ArrayInputStream input(text.data(), static_cast<int>(text.size()));
  pb::io::Tokenizer tokens(&input, &error);
  for (int depth = 0; tokens.Next();) {
    if (tokens.current().text == "{" && ++depth > kNestingDepthMax) return nested_too_deeply();
    if (tokens.current().text == "}" && depth > 0) --depth;
  }
  return error.message.empty() ? Status() : fail(ErrorCode::kMalformed, error.message);
}

/// Removes the options that do not affect decoding. They could be newer than libprotobuf, or be
/// declared in a file that the registry does not have.
void remove_unused_options(pb::Message& message) {
  const pb::Reflection& reflection = *message.GetReflection();
  std::vector<const pb::FieldDescriptor*> fields;
  reflection.ListFields(message, &fields);
  for (const auto* field : fields) {
    if (field->message_type() == nullptr) continue;
    if (!field->is_repeated()) {
      remove_unused_options(*reflection.MutableMessage(&message, field));
      continue;
    }
    for (int i = reflection.FieldSize(message, field) - 1; i >= 0; --i) {
      pb::Message* const element = reflection.MutableRepeatedMessage(&message, field, i);
      const auto* const option = pb::DynamicCastToGenerated<pb::UninterpretedOption>(element);
      if (option == nullptr) {
        remove_unused_options(*element);
        continue;
      }
      const std::string name = option->name_size() == 1 ? option->name(0).name_part() : "";
      if (name == "allow_alias" || name == "map_entry") continue;
      reflection.SwapElements(&message, field, i, reflection.FieldSize(message, field) - 1);
      reflection.RemoveLast(&message, field);
    }
  }
}

/// Some clients register a descriptor in base64, and some registries return it as it is.
Result<pb::FileDescriptorProto> parse_proto_file(const std::string& text) {
  pb::FileDescriptorProto file;
  if (const auto bytes = from_base64(text); !bytes || !file.ParseFromString(*bytes)) {
    file.Clear();
    RETURN_IF_ERROR(check_proto_tokens(text));
    FirstProtoError error;
    pb::io::ArrayInputStream input(text.data(), static_cast<int>(text.size()));
    pb::io::Tokenizer tokens(&input, &error);
    pb::compiler::Parser parser;
    parser.RecordErrorsTo(&error);
    if (!parser.Parse(&tokens, &file)) return fail(ErrorCode::kMalformed, error.message);
  }
  file.clear_source_code_info();
  remove_unused_options(file);
  return file;
}

Result<std::int64_t> take_message_index(std::string_view& payload) {
  const auto* const start = reinterpret_cast<const std::uint8_t*>(payload.data());
  const std::uint8_t* at = start;
  std::int64_t value = 0;
  if (!kafka::read_varint(at, start + payload.size(), value) || value < 0)
    return schema_mismatch("the message indexes are malformed");
  payload.remove_prefix(static_cast<std::size_t>(at - start));
  return value;
}

/// Fails for data that libprotobuf would silently leave out of the JSON. Sets `has_proto2` if the
/// message or one within it is of proto2.
Status check_convertible(const pb::Message& message, bool& has_proto2) {
  const bool is_proto2 =
      message.GetDescriptor()->file()->syntax() != pb::FileDescriptor::SYNTAX_PROTO3;
  has_proto2 |= is_proto2;
  const pb::Reflection& reflection = *message.GetReflection();
  std::vector<const pb::FieldDescriptor*> fields;
  reflection.ListFields(message, &fields);
  for (const auto* field : fields) {
    const auto refuse = [field](const char* what) {
      return fail(
          ErrorCode::kInvalidRecord,
          fmt::format("cannot convert the data: the field {} is {}", field->full_name(), what));
    };
    if (field->is_extension()) return refuse("an extension");
    if (field->type() == pb::FieldDescriptor::TYPE_GROUP) return refuse("a group");
    const bool is_list = field->is_repeated();
    const int count = is_list ? reflection.FieldSize(message, field) : 1;
    for (int i = 0; i < count; ++i) {
      if (field->message_type() != nullptr) {
        const pb::Message& inner = is_list ? reflection.GetRepeatedMessage(message, field, i)
                                           : reflection.GetMessage(message, field);
        RETURN_IF_ERROR(check_convertible(inner, has_proto2));
      } else if (is_proto2 && field->type() == pb::FieldDescriptor::TYPE_STRING) {
        const std::string text = is_list ? reflection.GetRepeatedString(message, field, i)
                                         : reflection.GetString(message, field);
        if (!is_utf8(text)) return refuse("not UTF-8");
      }
    }
  }
  return {};
}

class ProtobufSchema {
 public:
  Status build(const Schema& schema) {
    for (const auto& [name, text] : schema.references) {
      if (well_known_file(name) != nullptr) continue;
      if (const auto added = add_text(name, text); !added)
        return fail_in("reference " + name, added.error());
    }
    is_text_ = !from_base64(schema.text);
    ASSIGN_OR_RETURN(root_, parse_proto_file(schema.text));
    root_.set_name("(schema)");
    return add_file(root_);
  }

  Result<std::string> decode(std::string_view payload, std::size_t json_bytes_max) {
    ASSIGN_OR_RETURN(const pb::Descriptor* type, take_message_type(payload));
    const std::unique_ptr<pb::Message> message(factory_.GetPrototype(type)->New());
    if (!message->ParseFromArray(payload.data(), static_cast<int>(payload.size()))) {
      return schema_mismatch(
          fmt::format("it is not a valid {}, or is nested too deeply", type->full_name()));
    }
    // JSON would omit them, so that the data of another type looked like an empty message.
    const std::size_t size = message->ByteSizeLong();
    message->DiscardUnknownFields();
    if (message->ByteSizeLong() != size)
      return schema_mismatch(fmt::format("it has fields that {} lacks", type->full_name()));
    bool has_proto2 = false;
    RETURN_IF_ERROR(check_convertible(*message, has_proto2));
    pb::util::JsonPrintOptions options;
    options.preserve_proto_field_names = true;
    // Only in proto3 is an absent field the same as its default.
    options.always_print_primitive_fields = !has_proto2;
    std::string json;
    if (const auto status = pb::util::MessageToJsonString(*message, &json, options); !status.ok())
      return fail(ErrorCode::kInvalidRecord,
                  "cannot convert the data: " + status.message().ToString());
    return compact_json(json, json_bytes_max);
  }

 private:
  static const pb::FileDescriptor* well_known_file(const std::string& path) {
    if (!path.starts_with("google/protobuf/")) return nullptr;
    return pb::DescriptorPool::generated_pool()->FindFileByName(path);
  }

  Status add_text(const std::string& path, const std::string& text) {
    ASSIGN_OR_RETURN(pb::FileDescriptorProto file, parse_proto_file(text));
    file.set_name(path);
    return add_file(file);
  }

  Status add_file(const pb::FileDescriptorProto& file) {
    for (const std::string& path : file.dependency()) {
      if (pool_.FindFileByName(path) == nullptr) RETURN_IF_ERROR(add_unreferenced(path));
    }
    FirstProtoError error;
    if (pool_.BuildFileCollectingErrors(file, &error) == nullptr)
      return fail(ErrorCode::kMalformed, error.message);
    return {};
  }

  Status add_unreferenced(const std::string& path) {
    const pb::FileDescriptor* const known = well_known_file(path);
    if (known == nullptr) return add_text(path, implicit_import(path));
    pb::FileDescriptorProto file;
    known->CopyTo(&file);
    return add_file(file);
  }

  /// The indexes are the path to a nested message type. An empty list stands for the first type.
  Result<const pb::Descriptor*> take_message_type(std::string_view& payload) const {
    ASSIGN_OR_RETURN(const std::int64_t count, take_message_index(payload));
    const MessageProtos* candidates = &root_.message_type();
    std::string name = root_.package();
    for (std::int64_t level = 0; level < std::max<std::int64_t>(count, 1); ++level) {
      ASSIGN_OR_RETURN(const std::int64_t index, count == 0 ? 0 : take_message_index(payload));
      if (index >= candidates->size())
        return schema_mismatch(fmt::format("there is no message type with the index {}", index));
      const pb::DescriptorProto& chosen = message_at(*candidates, static_cast<int>(index));
      name.append(name.empty() ? "" : ".").append(chosen.name());
      candidates = &chosen.nested_type();
    }
    const pb::Descriptor* const type = pool_.FindMessageTypeByName(name);
    CHECK(type != nullptr);
    return type;
  }

  /// An index into a text does not count the entry types that the parser adds for maps. One that is
  /// too large for that comes from a client that counts in the descriptor.
  [[nodiscard]] const pb::DescriptorProto& message_at(const MessageProtos& types, int index) const {
    int position = 0;
    for (const auto& type : types) {
      if (is_text_ && !type.options().map_entry() && position++ == index) return type;
    }
    return types[index];
  }

  pb::FileDescriptorProto root_;
  bool is_text_ = true;
  pb::DescriptorPool pool_;
  pb::DynamicMessageFactory factory_;  // after the pool, whose types it uses
};

}  // namespace

Result<PayloadDecoder> compile_protobuf(const Schema& schema) {
  const pb::LogSilencer silent_build;
  const auto compiled = std::make_shared<ProtobufSchema>();
  RETURN_IF_ERROR(compiled->build(schema));
  return [compiled](std::string_view payload, std::size_t json_bytes_max) {
    const pb::LogSilencer silent_decode;
    return compiled->decode(payload, json_bytes_max);
  };
}

}  // namespace millrace::inspect
