// The types and the values of questions and answers.
#pragma once

#include "runtime/drivers/driver.h"

namespace m31::runtime::services {

// Describes the two types by their structure, so that programs agree if they have declared them alike. The descriptions
// are stored, and therefore never change. Fails if the name is not valid, or if a type is not plain data.
std::expected<store::ServiceOffer, Failure> offer_of(std::string_view name, const types::Type* question,
                                                     const types::Type* answer);
std::expected<std::string, Failure> description_of(const types::Type* type);
std::uint64_t hash_of_types(const store::ServiceOffer& offer);
Failure wrong_types(const store::ServiceOffer& offered, const store::ServiceOffer& expected);

// `what` is "question" or "answer".
std::expected<std::string, Failure> encode_body(std::string_view what, const types::Type* type,
                                                const data::Datum& value);
Reply decode_body(std::string_view what, const types::Type* type, std::string_view body);

}  // namespace m31::runtime::services
