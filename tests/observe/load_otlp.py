"""Parses an OTLP request with the official schema, and prints its spans.

It reads standard input, and needs a Python with opentelemetry-proto.
"""
import base64
import json
import sys

from google.protobuf import json_format  # type: ignore
from opentelemetry.proto.collector.trace.v1 import (  # type: ignore
    trace_service_pb2)

ID_BYTES = {"traceId": 16, "spanId": 8, "parentSpanId": 8}


def with_base64_ids(message):
    """OTLP writes ids in hexadecimal, unlike the JSON mapping of protobuf."""
    for field in ID_BYTES.keys() & message.keys():
        value = bytes.fromhex(message[field])
        if len(value) != ID_BYTES[field] or not any(value):
            sys.exit(f"invalid {field}: {message[field]}")
        message[field] = base64.b64encode(value).decode()
    return message


def main():
    request = json_format.ParseDict(
        json.load(sys.stdin, object_hook=with_base64_ids),
        trace_service_pb2.ExportTraceServiceRequest())
    json.dump([{"id": span.span_id.hex(), "parent": span.parent_span_id.hex(),
                "trace": span.trace_id.hex(), "end": span.end_time_unix_nano,
                "links": [link.span_id.hex() for link in span.links]}
               for resource in request.resource_spans
               for scope in resource.scope_spans for span in scope.spans],
              sys.stdout)


if __name__ == "__main__":
    main()
