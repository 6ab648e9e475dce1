"""The peer of serve.py. Its function is `async`, which spares FastAPI a
thread for each call, and it checks no token."""
import fastapi

PRICES = {"pen": 2.5, "ink": 7.0}
app = fastapi.FastAPI()


@app.get("/price")
async def price(item: str, n: int = 1) -> float:
    return n * PRICES[item]
