"""Clients that ask about their connections, limit them, or close them during a call."""

import asyncio
import socket
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from clients import BODY, TAG, in_a_loop, url, with_requests, with_urllib

PATIENT, IMPATIENT = 60, 0.15


def closed_during_a_call(port):
    import grpc

    with ThreadPoolExecutor() as pool, grpc.insecure_channel(f"127.0.0.1:{port}") as channel:
        call = channel.unary_unary("/Probe/slow")
        future, blocking = call.future(b""), pool.submit(call, b"")
        time.sleep(0.5)
    return future.cancelled(), [
        (each.exception().code().name, each.exception().details()) for each in (future, blocking)
    ]


async def closed_during_an_aio_call(port, method, grace):
    import grpc

    channel = grpc.aio.insecure_channel(f"127.0.0.1:{port}")
    call = channel.unary_unary(f"/Probe/{method}")(b"")
    await channel.close(grace)
    return (await call.code()).name, channel.get_state().name


def is_ready(port, timeout):
    import grpc

    with grpc.insecure_channel(f"127.0.0.1:{port}") as channel:
        try:
            return grpc.channel_ready_future(channel).result(timeout) is None
        except grpc.FutureTimeoutError:
            return False


async def states(port, timeout):
    import grpc

    async with grpc.aio.insecure_channel(f"127.0.0.1:{port}") as channel:
        first = channel.get_state()
        try:
            await asyncio.wait_for(channel.channel_ready(), timeout)
        except TimeoutError:
            return first.name, "not ready", channel.get_state().name
        return first.name, channel.get_state().name


def sized(port, method, size, **limits):
    import grpc

    options = [(f"grpc.max_{name}_message_length", limit) for name, limit in limits.items()]
    with grpc.insecure_channel(f"127.0.0.1:{port}", options) as channel:
        return (
            channel.unary_unary(f"/Probe/{method}").future(bytes(size), metadata=[*TAG.items()]).code().name
        )


def grpc_cases(live, dead, cut):
    return {
        "closed": (closed_during_a_call, live),
        "aio, closed": (in_a_loop(closed_during_an_aio_call), live, "slow", None),
        "aio, closed with grace": (in_a_loop(closed_during_an_aio_call), live, "soon", PATIENT),
        "live is ready": (is_ready, live, PATIENT),
        "dead is ready": (is_ready, dead, IMPATIENT),
        "cut is ready": (is_ready, cut, IMPATIENT),
        "states of live": (in_a_loop(states), live, PATIENT),
        "states of dead": (in_a_loop(states), dead, 1),
        "states of cut": (in_a_loop(states), cut, IMPATIENT),
        "largest request": (sized, live, "soon", 4 * 1024 * 1024),
        "large request": (sized, live, "soon", 4 * 1024 * 1024 + 1),
        "large reply": (sized, live, "large", 1),
        "large reply, allowed": (partial(sized, receive=-1), live, "large", 1),
        "limit on sending": (partial(sized, send=10), live, "echo", 11),
    }


def httpx_connects(port):
    import httpx

    httpx.post(url(port, "echo"), timeout=httpx.Timeout(PATIENT, connect=0.02), verify=False)


async def aiohttp_connects(port, **timeouts):
    import aiohttp

    async with aiohttp.ClientSession(timeout=aiohttp.ClientTimeout(**timeouts)) as session:
        await session.post(url(port, "echo"))


async def httpx_closed(port):
    import httpx

    async with httpx.AsyncClient(verify=False) as client:
        request = asyncio.create_task(client.post(url(port, "slow"), json=BODY))
        await asyncio.sleep(1)
    await request


def retried(port):
    import requests

    session = requests.Session()
    session.mount("http://", requests.adapters.HTTPAdapter(max_retries=2))
    try:
        session.post(url(port, "echo"))
    except requests.ConnectionError as error:
        return type(error.args[0]).__name__, type(error.args[0].reason).__name__


def with_default_timeout(port):
    from urllib.request import urlopen

    socket.setdefaulttimeout(IMPATIENT)
    try:
        urlopen(url(port, "slow"), b"{}")
    finally:
        socket.setdefaulttimeout(None)


def by_another_name(port):
    import requests

    return requests.post(f"http://localhost:{port}/host", json=BODY).text


def http_cases(live, dead, cut):
    return {
        "requests connects": (with_requests, cut, "echo", (0.02, PATIENT)),
        "requests has connected": (with_requests, live, "slow", (PATIENT, IMPATIENT)),
        "urllib connects": (with_urllib, cut, "echo", 0.02),
        "httpx connects": (httpx_connects, cut),
        "aiohttp connects": (in_a_loop(partial(aiohttp_connects, connect=0.02)), cut),
        "aiohttp's socket connects": (
            in_a_loop(partial(aiohttp_connects, sock_connect=0.02, sock_read=0.01)),
            cut,
        ),
        "httpx is closed": (in_a_loop(httpx_closed), live),
        "a refused POST is retried": (retried, dead),
        "default timeout": (with_default_timeout, live),
        "another name": (by_another_name, live),
    }
