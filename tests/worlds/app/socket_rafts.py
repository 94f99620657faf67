"""The example with TCP on other networks, each of which replaces its ``main``, and bugs to plant in it."""

from pathlib import Path

from app_runs import changed_example

STREAMS = """
import asyncio, struct

def framed(message):
    body = json.dumps(message).encode()
    return struct.pack("!I", len(body)), body

async def run(me, addresses):
    writers = {}

    async def converse(reader, writer):
        with suppress(OSError, EOFError):
            while True:
                (size,) = struct.unpack("!I", await reader.readexactly(4))
                if reply := node.handle(json.loads(await reader.readexactly(size))):
                    writer.write(b"".join(framed(reply)))
                    await writer.drain()
        writer.close()

    async def keep_connected(peer):
        while True:
            with suppress(OSError):
                reader, writers[peer] = await asyncio.open_connection(*addresses[peer])
                await converse(reader, writers[peer])
                del writers[peer]
            await asyncio.sleep(0.1)

    def send(peer, message):
        for part in framed(message) if peer in writers else ():
            writers[peer].write(part)

    node = Node(me, len(addresses), send)
    async with await asyncio.start_server(converse, *addresses[me]):
        tasks = [asyncio.create_task(keep_connected(peer)) for peer in node.peers]
        while True:
            await asyncio.sleep(0.04)
            node.tick()

def main(*arguments):
    asyncio.run(run(*arguments))
"""
UDP = """
import select

def main(me, addresses):
    def send(peer, message):
        while len(data := json.dumps(message).encode()) > 65_000:
            del message["entries"][len(message["entries"]) // 2 :]
        own.sendto(data, addresses[peer])

    node, own = Node(me, len(addresses), send), socket.socket(type=socket.SOCK_DGRAM)
    own.bind(addresses[me])
    while True:
        if select.select([own], [], [], max(0.01, node.deadline - time.monotonic()))[0]:
            data, sender = own.recvfrom(65535)
            if reply := node.handle(json.loads(data)):
                own.sendto(json.dumps(reply).encode(), sender)
        if node.deadline == 0:  # a new command waits for others
            node.deadline = (time.monotonic() // 0.04 + 1) * 0.04
        node.tick()
"""
PICKLED_DATAGRAMS = """
import asyncio, pickle

class Protocol(asyncio.DatagramProtocol):
    def connection_made(self, transport):
        self.transport = transport

    def datagram_received(self, data, sender):
        if reply := self.node.handle(pickle.loads(data)):
            self.transport.sendto(pickle.dumps(reply), sender)

async def run(me, addresses):
    transport, protocol = await asyncio.get_running_loop().create_datagram_endpoint(Protocol, addresses[me])
    protocol.node = Node(me, len(addresses), lambda peer, each: transport.sendto(pickle.dumps(each), addresses[peer]))
    while True:
        await asyncio.sleep(0.04)
        protocol.node.tick()

def main(*arguments):
    asyncio.run(run(*arguments))
"""
ONE_WAY = """
import queue, socketserver

def main(me, addresses):
    inbox = queue.Queue()

    class Handler(socketserver.StreamRequestHandler):
        def handle(self):
            kind, _, body = self.rfile.read().decode().partition(" ")
            inbox.put({"type": kind.lower(), **json.loads(body)})

    def post(peer, message):
        with suppress(OSError), socket.create_connection(addresses[peer], 0.02) as connection:
            connection.sendall(f"{message.pop('type').upper()} {json.dumps(message)}".encode())

    node = Node(me, len(addresses), post)
    threading.Thread(target=socketserver.ThreadingTCPServer(addresses[me], Handler).serve_forever).start()
    while True:
        with suppress(queue.Empty):
            message = inbox.get(timeout=0.02)
            if (reply := node.handle(message)) and "sender" in message:
                post(message["sender"], reply)
        node.tick()
"""
XML_RPC = """
import xmlrpc.client, xmlrpc.server

def main(me, addresses):
    def call(peer, request):
        proxy = xmlrpc.client.ServerProxy("http://%s:%d" % addresses[peer])
        node.handle(getattr(proxy, request["type"])(request))

    node = Node(me, len(addresses), lambda *args: threading.Thread(target=call, args=args).start())
    server = xmlrpc.server.SimpleXMLRPCServer(addresses[me])
    for name in ("request_vote", "append_entries", "put"):
        server.register_function(node.handle, name)
    threading.Thread(target=server.serve_forever).start()
    while True:
        time.sleep(0.02)
        node.tick()
"""
SUBMIT = """
def submit(self, word):
    import pickle, xmlrpc.client
    address, put = ("127.0.0.1", 5000 + self.me), {"type": "put", "command": word}
    body = json.dumps(put).encode()
    """
NETWORKS = {
    "tcp": ("", ""),
    "streams": (STREAMS, "socket.create_connection(address).sendall(len(body).to_bytes(4) + body)"),
    "udp": (UDP, "socket.socket(type=socket.SOCK_DGRAM).sendto(body, address)"),
    "pickle": (PICKLED_DATAGRAMS, "socket.socket(type=socket.SOCK_DGRAM).sendto(pickle.dumps(put), address)"),
    "one_way": (ONE_WAY, "socket.create_connection(address).sendall(b'PUT ' + body)"),
    "xmlrpc": (XML_RPC, "xmlrpc.client.ServerProxy('http://%s:%d' % address).put(put)"),
}
BUGS = {
    "votes_twice": {" and is_free": ""},
    "votes_for_any_log": {" and is_up_to_date": ""},
    "vote_not_saved": {'request["sender"]\n            self.save()': 'request["sender"]'},
    "commits_alone": {"[-self.majority]": "[-1]"},
    "ignores_previous_term": {' or self.log[previous]["term"] != request["prev_log_term"]': ""},
}


def socket_raft(folder: Path, network: str, changes: dict[str, str] | None = None) -> Path:
    main, submit = NETWORKS[network]
    changes = {"if __name__": f"{main}\nif __name__", **(changes or {})}
    return changed_example(folder, "with_tcp", changes, submit and SUBMIT + submit)
