"""Times and durations, which have nanoseconds in M31 but not in Python."""
from __future__ import annotations

from contextlib import suppress
from datetime import datetime, timedelta, timezone, tzinfo

from ._format import warn_once

EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)
EPOCH_DAY = EPOCH.toordinal()
MICROSECOND = timedelta(microseconds=1)


class NanoTime(datetime):
    """Keeps the rest of a microsecond, under the same name as in pandas."""
    nanosecond = 0


class NanoDuration(timedelta):
    nanoseconds = 0


def zone_named(name: str) -> tzinfo:
    if name in ("UTC", "Z"):
        return timezone.utc
    if name[:1] in ("+", "-"):
        digits = name[1:].replace(":", "").ljust(6, "0")
        offset = timedelta(hours=int(digits[:2]), minutes=int(digits[2:4]),
                           seconds=int(digits[4:]))
        return timezone(-offset if name[0] == "-" else offset, name)
    from zoneinfo import ZoneInfo
    try:
        return ZoneInfo(name)
    except (KeyError, ValueError):
        raise ValueError(f"Python does not know the time zone {name!r}: "
                         "install tzdata, or use another zone") from None


def name_of_zone(zone: tzinfo | None, time: datetime | None = None) -> str:
    """A zone without a name is known by its offset at `time`."""
    if zone is None or zone is timezone.utc:
        return "UTC" if zone else ""
    if name := getattr(zone, "key", None) or getattr(zone, "zone", None):
        return str(name)
    offset = zone.utcoffset(time)
    if offset is not None:
        return str(timezone(offset))[3:] or "+00:00"
    # A zone of dateutil only has the path of its file.
    if name := getattr(zone, "_filename", "").rpartition("zoneinfo/")[2]:
        with suppress(ValueError):
            zone_named(name)
            return str(name)
    warn_once(f"a time zone of the type {type(zone).__name__} has no name, so "
              'its times are in UTC: use one such as "Europe/Paris"')
    return "UTC"


def time_of(nanoseconds: int, zone: tzinfo | None) -> datetime:
    whole, rest = divmod(nanoseconds, 1000)
    time = EPOCH + whole * MICROSECOND
    time = time.astimezone(zone) if zone else time.replace(tzinfo=None)
    if not rest:
        return time
    exact = NanoTime(*time.timetuple()[:6], time.microsecond, zone,
                     fold=time.fold)
    exact.nanosecond = rest
    return exact


def duration_of(nanoseconds: int) -> timedelta:
    whole, rest = divmod(nanoseconds, 1000)
    if not rest:
        return whole * MICROSECOND
    exact = NanoDuration(microseconds=whole)
    exact.nanoseconds = rest
    return exact


def nanoseconds_in(duration: timedelta) -> int:
    seconds = duration.days * 86_400 + duration.seconds
    rest: int = getattr(duration, "nanoseconds", 0)
    return seconds * 10**9 + duration.microseconds * 1000 + rest


def nanoseconds_at(time: datetime) -> int:
    """A time without a zone counts as UTC, as it does in a Parquet file."""
    epoch = EPOCH if time.tzinfo else EPOCH.replace(tzinfo=None)
    rest: int = getattr(time, "nanosecond", 0)
    return nanoseconds_in(datetime.__sub__(time, epoch)) + rest


def time_of_day(nanoseconds: int) -> str:
    whole, rest = divmod(nanoseconds, 1000)
    time = (EPOCH + whole * MICROSECOND).time()
    return f"{time:%H:%M:%S.%f}{rest:03}" if rest else time.isoformat()


def nanoseconds_of_day(text: str) -> int:
    clock, _, fraction = text.partition(".")
    hours, minutes, seconds = map(int, clock.split(":"))
    whole = 3600 * hours + 60 * minutes + seconds
    return whole * 10**9 + int(fraction.ljust(9, "0"))
