#include "cli/terminal.h"

#include <fcntl.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <string_view>

namespace millrace::cli {
namespace {

volatile std::sig_atomic_t caught_signal = 0;
void on_keyboard_signal(int number) {
  caught_signal = number;
}

/// Turns off the terminal's echo for the lifetime of this object. Ctrl-C ends the process only
/// after echo is restored.
class SilentTerminal {
 public:
  explicit SilentTerminal(int terminal) : terminal_(terminal) {
    caught_signal = 0;
    struct sigaction action{};
    action.sa_handler = on_keyboard_signal;  // without SA_RESTART: read() returns
    sigaction(SIGINT, &action, &signal_before_);
    tcgetattr(terminal_, &before_);
    termios silent = before_;
    silent.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    silent.c_lflag |= ECHONL;
    tcsetattr(terminal_, TCSAFLUSH, &silent);
  }
  ~SilentTerminal() {
    tcsetattr(terminal_, TCSAFLUSH, &before_);
    sigaction(SIGINT, &signal_before_, nullptr);
    if (caught_signal != 0) std::raise(caught_signal);
  }
  SilentTerminal(const SilentTerminal&) = delete;
  SilentTerminal& operator=(const SilentTerminal&) = delete;

 private:
  const int terminal_;
  termios before_{};
  struct sigaction signal_before_{};
};

/// Nothing at the end of the input.
std::optional<std::string> read_line(int terminal) {
  std::string line;
  char next = 0;
  while (caught_signal == 0) {
    const auto count = ::read(terminal, &next, 1);
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) break;
    if (next == '\n') return line;
    line += next;
  }
  return std::nullopt;
}

/// Where the value of a password begins in the argument, or npos.
std::size_t find_password(std::string_view argument) {
  constexpr std::string_view kWord = "password=";
  const auto same = [](char a, char b) { return std::tolower(static_cast<unsigned char>(a)) == b; };
  const auto found =
      std::search(argument.begin(), argument.end(), kWord.begin(), kWord.end(), same);
  if (found == argument.end()) return std::string_view::npos;
  return static_cast<std::size_t>(found - argument.begin()) + kWord.size();
}

}  // namespace

std::optional<std::string> ask_secret_at_terminal(const std::string& question) {
  const int terminal = ::open("/dev/tty", O_RDWR | O_NOCTTY | O_CLOEXEC);
  if (terminal < 0) return std::nullopt;
  std::optional<std::string> answer;
  if (::write(terminal, question.data(), question.size()) >= 0) {
    const SilentTerminal silent(terminal);
    answer = read_line(terminal);
  }
  ::close(terminal);
  return answer;
}

void hide_passwords(int argc, char** argv) {
  for (int i = 1; i < argc; ++i) {
    const std::string_view argument(argv[i]);
    const auto at = find_password(argument);
    if (at != std::string_view::npos) std::memset(argv[i] + at, '*', argument.size() - at);
    const auto scheme_end = argument.find("://");
    const auto user_info_end = argument.rfind('@');
    if (user_info_end != std::string_view::npos && scheme_end < user_info_end)
      std::fill(argv[i] + scheme_end + 3, argv[i] + user_info_end, '*');
  }
}

}  // namespace millrace::cli
