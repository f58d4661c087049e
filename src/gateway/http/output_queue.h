// OutputQueue holds the bytes that are waiting to be written, as a list of buffers. A buffer may be shared
// with other owners. A buffer may also come with a ResponseCharge, which counts its bytes against the
// response budget (the memory limit for unread responses). The queue holds that charge until the buffer has
// been written completely. Not thread-safe.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gateway/http/exchange.h"
#include "service/limits/response_budget.h"

namespace parley::gateway {

class OutputQueue {
 public:
  [[nodiscard]] bool empty() const { return pieces_.empty(); }

  void add(std::string bytes, service::ResponseCharge charge = {}) {
    add(std::make_shared<const std::string>(std::move(bytes)), std::move(charge));
  }
  void add(SharedBytes bytes, service::ResponseCharge charge = {}) {
    const std::string_view view = *bytes;
    add(std::move(bytes), view, std::move(charge));
  }
  // `view` must point into `owner`, or into static data if `owner` is null.
  void add(SharedBytes owner, std::string_view view, service::ResponseCharge charge = {}) {
    if (!view.empty()) {
      pieces_.push_back({std::move(owner), view, std::move(charge)});
    }
  }

  // Moves the body out of `response`, from whichever of the three body fields holds it.
  void add_body(Response& response) {
    if (response.shared_body) {
      add(std::move(response.shared_body));
    } else if (!response.embedded_body.empty()) {
      add(nullptr, response.embedded_body);
    } else if (!response.body.empty()) {
      add(std::move(response.body), std::move(response.charge));
    }
  }

  // Fills `into` with views of the first unwritten buffers, and returns how many views it has set.
  [[nodiscard]] std::size_t peek(std::span<std::string_view> into) const {
    const std::size_t count = std::min(into.size(), pieces_.size());
    for (std::size_t i = 0; i < count; ++i) {
      into[i] = i == 0 ? pieces_[i].bytes.substr(front_offset_bytes_) : pieces_[i].bytes;
    }
    return count;
  }

  // Removes `size_bytes` from the front, after the caller has written them.
  void consume(std::size_t size_bytes) {
    front_offset_bytes_ += size_bytes;
    std::size_t done = 0;
    while (done < pieces_.size() && front_offset_bytes_ >= pieces_[done].bytes.size()) {
      front_offset_bytes_ -= pieces_[done].bytes.size();
      ++done;
    }
    if (done == pieces_.size()) {
      pieces_ = std::vector<Piece>();  // Frees the vector's memory, because most connections are idle.
    } else {
      pieces_.erase(pieces_.begin(), pieces_.begin() + static_cast<std::ptrdiff_t>(done));
    }
  }

  // Copies as many bytes as fit into `into`, removes them from the queue, and returns their number.
  [[nodiscard]] std::size_t move_to(std::span<char> into) {
    std::size_t copied_bytes = 0;
    std::size_t skip_bytes = front_offset_bytes_;
    for (const Piece& piece : pieces_) {
      const std::string_view rest = piece.bytes.substr(std::exchange(skip_bytes, 0));
      const std::size_t size_bytes = std::min(rest.size(), into.size() - copied_bytes);
      std::memcpy(into.data() + copied_bytes, rest.data(), size_bytes);
      copied_bytes += size_bytes;
      if (copied_bytes == into.size()) {
        break;
      }
    }
    if (copied_bytes > 0) {
      consume(copied_bytes);
    }
    return copied_bytes;
  }

  void clear() {
    pieces_ = std::vector<Piece>();
    front_offset_bytes_ = 0;
  }

 private:
  struct Piece {
    SharedBytes owner;
    std::string_view bytes;
    service::ResponseCharge charge;
  };
  std::vector<Piece> pieces_;
  std::size_t front_offset_bytes_ = 0;  // Bytes of the first piece that have already been written.
};

}  // namespace parley::gateway
