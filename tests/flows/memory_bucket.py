"""A bucket `b` in memory, for tests that have no MinIO. It checks no
signatures, and only takes objects that are written in one request."""
import hashlib
import urllib.parse

from object_servers import Answer, ObjectTest, from_memory


def query_of(request):
    return dict(urllib.parse.parse_qsl(request.path.partition("?")[2], True))


def key_of(request):
    return urllib.parse.unquote(request.path.partition("?")[0])[len("/b/"):]


def etag_of(data):
    return f'"{hashlib.md5(data[:4096]).hexdigest()}"'


def entry_of(key, data):
    name = urllib.parse.quote(key)
    if data is None:
        return f"<CommonPrefixes><Prefix>{name}</Prefix></CommonPrefixes>"
    return (f"<Contents><Key>{name}</Key><Size>{len(data)}</Size><ETag>"
            f"{etag_of(data)}</ETag></Contents>")


class BucketTest(ObjectTest):
    page_size = 1000

    def setUp(self):
        super().setUp()
        self.objects, self.metadata = {}, {}
        self.server.answer = self.usual

    def listing(self, query):
        entries, prefix = {}, query["prefix"]
        for key, data in self.objects.copy().items():
            name, slash, _ = key.removeprefix(prefix).partition("/")
            if key.startswith(prefix) and slash and "delimiter" in query:
                entries[prefix + name + slash] = None
            elif key.startswith(prefix):
                entries[key] = data
        after = bytes.fromhex(query.get("continuation-token", "")).decode()
        after = after or query.get("start-after", "")
        keys = sorted(key for key in entries if key > after)
        text = "".join(entry_of(key, entries[key])
                       for key in keys[:self.page_size])
        if len(keys) > self.page_size:
            text += ("<IsTruncated>true</IsTruncated><NextContinuationToken>"
                     + keys[self.page_size - 1].encode().hex()
                     + "</NextContinuationToken>")
        return ("<ListBucketResult><EncodingType>url</EncodingType>"
                f"{text}</ListBucketResult>").encode()

    def put(self, key, request):
        etag = etag_of(self.objects[key]) if key in self.objects else None
        if request.headers.get("if-match", etag) != etag or (
                etag and "if-none-match" in request.headers):
            return Answer(412)
        self.metadata[key] = {name: value for name, value
                              in request.headers.items() if "-meta-" in name}
        self.objects[key] = request.body
        return Answer(200, etag=etag_of(request.body))

    def usual(self, request):
        key, query = key_of(request), query_of(request)
        if "list-type" in query:
            return Answer(200, self.listing(query))
        if "uploads" in query or "uploadId" in query:
            return Answer(200, b"<UploadId>1</UploadId>")
        if request.method == "PUT":
            return self.put(key, request)
        if request.method == "DELETE":
            self.objects.pop(key, None)
            return Answer(204)
        if (data := self.objects.get(key)) is None:
            return Answer(404)
        if request.method == "HEAD":
            return Answer(200, etag=etag_of(data),
                          **self.metadata.get(key, {}))
        return from_memory({"/b/" + key: data}, request)

    def take_fetched(self):
        """Returns the keys that were read since the last call."""
        requests, self.server.requests = self.server.requests, []
        return {key_of(it) for it in requests if it.method == "GET"} - {""}
