"""A web server whose answers a test chooses. It also plays a proxy, but only to one port of this machine."""
import contextlib
import http.server
import json
import select
import socket
import ssl
import threading


class WebServer:
    """`answer(request)` returns a status and a body, for a redirect a status and a URL, or None to close the connection.
    With the PEM file `store`, the server uses TLS. With `clients`, it demands a certificate of this authority."""

    def __init__(self, answer, store=None, clients=None, tunnel_to=None):
        self.requests = requests = []

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                requests.append(self)
                if not (chosen := answer(self)):
                    return
                status, body = chosen
                text = json.dumps(body).encode()
                self.send_response(status)
                if status // 100 == 3:
                    self.send_header("Location", body)
                self.send_header("Content-Length", str(len(text)))
                self.end_headers()
                self.wfile.write(text)

            do_POST = do_GET

            def do_CONNECT(self):
                requests.append(self)
                self.send_response(200)
                self.end_headers()
                with socket.create_connection(("127.0.0.1", tunnel_to)) as far, contextlib.suppress(OSError):
                    other = {far: self.connection, self.connection: far}
                    while (ready := select.select(list(other), [], [], 60)[0]) and (data := ready[0].recv(65536)):
                        other[ready[0]].sendall(data)

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        if store:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(store)
            if clients:
                context.verify_mode = ssl.CERT_REQUIRED
                context.load_verify_locations(clients)
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        self.port = self.server.server_port
        self.url = f"{'https' if store else 'http'}://127.0.0.1:{self.port}/"
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.server.shutdown()
        self.server.server_close()
