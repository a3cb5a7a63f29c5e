"""Forwards TCP connections, and holds every byte back for a fixed time in each direction: relay.py DELAY_MS HOST:PORT=HOST:PORT..."""
import asyncio
import contextlib
import functools
import sys
import time


async def carry(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, delay: float) -> None:
    """Reads on while earlier bytes wait, so the delay does not limit the throughput. The end of the stream is delayed too."""
    waiting: asyncio.Queue[tuple[float, bytes]] = asyncio.Queue(maxsize=1024)

    async def receive() -> None:
        with contextlib.suppress(ConnectionError):
            while data := await reader.read(1 << 16):
                await waiting.put((time.monotonic() + delay, data))
        await waiting.put((time.monotonic() + delay, b""))

    receiving = asyncio.create_task(receive())
    with contextlib.suppress(ConnectionError), contextlib.closing(writer):
        while True:
            due, data = await waiting.get()
            await asyncio.sleep(due - time.monotonic())
            if not data:
                break
            writer.write(data)
            await writer.drain()
    receiving.cancel()


async def connect(target: str, delay: float, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.closing(writer):
        host, port = target.split(":")
        far_reader, far_writer = await asyncio.open_connection(host, int(port))
        await asyncio.gather(carry(reader, far_writer, delay), carry(far_reader, writer, delay))


async def serve(delay: float, routes: list[str]) -> None:
    servers = []
    for route in routes:
        listen, target = route.split("=")
        host, port = listen.split(":")
        servers.append(await asyncio.start_server(functools.partial(connect, target, delay), host, int(port)))
    print("ready", flush=True)
    await asyncio.gather(*(server.serve_forever() for server in servers))


if __name__ == "__main__":
    asyncio.run(serve(float(sys.argv[1]) / 1000, sys.argv[2:]))
