#include "broker/planted.h"
#include "controller/planted.h"
#include "storage/planted.h"

namespace millrace::broker {

Bug the_planted_bug = Bug::kNone;

}  // namespace millrace::broker

namespace millrace::controller {

Bug the_planted_bug = Bug::kNone;

}  // namespace millrace::controller

namespace millrace::storage {

Bug the_planted_bug = Bug::kNone;

}  // namespace millrace::storage
