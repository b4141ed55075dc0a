// See stats.h.
#include "net/inbound/stats.h"

namespace hayward::net {

const char* to_text(CloseReason reason) {
  switch (reason) {
    case CloseReason::peer_closed: return "closed by the client";
    case CloseReason::io_error: return "socket error";
    case CloseReason::unread_response: return "response not read";
    case CloseReason::bad_frame_size: return "invalid frame size";
    case CloseReason::frame_too_large: return "request too large";
    case CloseReason::malformed_header: return "malformed request header";
    case CloseReason::unknown_api: return "API not supported by the controller";
    case CloseReason::unsupported_version: return "API version not supported by the controller";
    case CloseReason::refused_request: return "request refused";
    case CloseReason::idle: return "idle";
    case CloseReason::too_many_from_address: return "too many connections from this address";
    case CloseReason::too_many_connections: return "too many connections";
    case CloseReason::connects_too_often: return "connects too often";
    case CloseReason::out_of_buffer_room: return "too many received bytes waiting in memory";
    case CloseReason::stopping: return "stopping";
    case CloseReason::tls_error: return "TLS handshake failed";
    case CloseReason::no_user_name: return "no user name for the client's certificate or Kerberos ticket";
    case CloseReason::login_failed: return "SASL login failed";
    case CloseReason::count_: break;
  }
  return "?";
}

}  // namespace hayward::net
