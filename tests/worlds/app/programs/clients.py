"""A client for each package. Each makes one call, and returns what it has got, or raises the package's exception."""

import asyncio
import json
from functools import partial

BODY, TAG = {"term": 3, "text": "é"}, {"x-tag": "t"}


def url(port, method):
    return f"http://127.0.0.1:{port}/{method}?q=1"


def with_grpc(port, method, timeout, as_future=False):
    import grpc

    with grpc.insecure_channel(f"127.0.0.1:{port}") as channel:
        call, options = (
            channel.unary_unary(f"/Probe/{method}"),
            {"timeout": timeout, "metadata": [*TAG.items()]},
        )
        if not as_future:
            return call(b"x", **options).decode()
        future = call.future(b"x", **options)
        return (
            future.code().name if isinstance(future.exception(), grpc.RpcError) else future.result().decode()
        )


async def with_grpc_aio(port, method, timeout):
    import grpc

    async with grpc.aio.insecure_channel(f"127.0.0.1:{port}") as channel:
        call = channel.unary_unary(f"/Probe/{method}")
        return (await call(b"x", timeout=timeout, metadata=[*TAG.items()])).decode()


def with_requests(port, method, timeout):
    import requests

    response = requests.post(url(port, method), json=BODY, headers=TAG, timeout=timeout)
    return response.status_code, response.text


def with_httpx(port, method, timeout):
    import httpx

    response = httpx.post(url(port, method), json=BODY, headers=TAG, timeout=timeout, verify=False)
    return response.status_code, response.text


async def with_async_httpx(port, method, timeout):
    import httpx

    async with httpx.AsyncClient(timeout=httpx.Timeout(60, read=timeout), verify=False) as client:
        response = await client.post(url(port, method), json=BODY, headers=TAG)
        return response.status_code, response.text


async def with_aiohttp(port, method, timeout):
    import aiohttp

    async with aiohttp.ClientSession(timeout=aiohttp.ClientTimeout(total=timeout)) as session:
        async with session.post(url(port, method), json=BODY, headers=TAG) as response:
            return response.status, await response.text()


def with_urllib(port, method, timeout):
    from urllib.request import Request, urlopen

    request = Request(
        url(port, method), json.dumps(BODY).encode(), {"Content-Type": "application/json", **TAG}
    )
    with urlopen(request, timeout=timeout) as response:
        return response.status, response.read().decode()


def in_a_loop(client):
    return lambda *arguments: asyncio.run(client(*arguments))


GRPC_CLIENTS = {
    "grpc": with_grpc,
    "grpc future": partial(with_grpc, as_future=True),
    "grpc.aio": in_a_loop(with_grpc_aio),
}
HTTP_CLIENTS = {
    "requests": with_requests,
    "httpx": with_httpx,
    "async httpx": in_a_loop(with_async_httpx),
    "aiohttp": in_a_loop(with_aiohttp),
    "urllib": with_urllib,
}
