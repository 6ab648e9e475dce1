// Saver: the rows of one `host.save` or `fs.save` that have been encoded and not yet written.
#pragma once

#include "kernel/data/codec.h"
#include "kernel/formats/saving/row_encoder.h"
#include "kernel/words/streams/text_stream.h"

namespace m31::dataflow {
class ExchangedSave;
}

namespace m31::formats {

struct Saver final : words::NativeObject {
  Saver(std::string name, bool is_in_mapper, RowEncoder encoder)
      : name(std::move(name)), is_in_mapper(is_in_mapper), encoder(std::move(encoder)) {}

  // These are for the checkpoints of a durable session.
  std::string encode() const {
    std::string bytes = codec::encode(name);
    encoder.write_to(bytes);
    return bytes;
  }
  static words::Counted<vm::HostObject> decode(std::string_view bytes) {
    std::string name;
    auto encoder = codec::read(bytes, name) ? RowEncoder::decode(bytes) : std::nullopt;
    return words::Counted<vm::HostObject>(encoder ? new Saver(std::move(name), false, std::move(*encoder)) : nullptr);
  }

  const std::string name;  // Messages begin with it.
  const bool is_in_mapper;
  RowEncoder encoder;
  bool expects_json_lines = false;  // Strings are written as they are, but the name of the file promises JSON.
  std::shared_ptr<dataflow::ExchangedSave> exchanged;  // Unless it is null, further rows go there in place of the host.
};

}  // namespace m31::formats
