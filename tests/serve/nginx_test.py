#!/usr/bin/python3
"""net.serve behind Debian's nginx, which `./m31 test ci` unpacks."""
import os
import subprocess
import unittest

import serving
import shell
from proxies_test import PROGRAM, links_in

NGINX = os.path.join(shell.SOURCE_DIR, "build/nginx/usr/sbin/nginx")
CONFIGURATION = """daemon off; master_process off; pid nginx.pid; events {}
http {
  access_log off; client_body_temp_path t; proxy_temp_path t;
  fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;
  server {
    listen unix:nginx.sock;
    location /shop/ { proxy_pass %(url)s/; }
    location /new/ { proxy_pass %(url)s/; proxy_http_version 1.1; }
  }
}"""


@unittest.skipUnless(os.path.exists(NGINX), "needs nginx")
class BehindNginx(serving.ServeTest):
    def setUp(self):
        super().setUp()
        self.served = self.serve(PROGRAM)
        self.write("nginx.conf", CONFIGURATION % {"url": self.served.url})
        self.addCleanup(shell.end, subprocess.Popen(
            [NGINX, "-p", self.folder, "-c", "nginx.conf", "-e", "error.log"],
            cwd=self.folder))
        shell.eventually(lambda: self.get("/shop/").returncode == 0)

    def get(self, target, *options):
        return self.curl(
            "--fail", "--unix-socket", "nginx.sock", "--oauth2-bearer",
            self.served.token, *options, "http://localhost" + target)

    def test_a_failed_stream_fails_for_the_client(self):
        for prefix in "/shop", "/new":
            target = prefix + "/upto?fmt=csv&n=9000"
            whole = self.get(target)
            self.assertEqual((whole.returncode, whole.stdout.count("\n")),
                             (0, 9001))
            for bad in [3, 300, 8999] * 10:
                self.assertNotEqual(
                    self.get(f"{target}&bad={bad}").returncode, 0)

    def test_each_link_of_the_index_can_be_followed(self):
        as_browser = "--header", "Accept: text/html"
        links = links_in(self.get("/shop/", *as_browser).stdout, "/shop/")
        self.assertIn("/shop/stock", links)
        for link in links:
            self.assertEqual(self.get(link.replace("upto", "upto?n=1"),
                                      *as_browser).stderr, "", link)


if __name__ == "__main__":
    unittest.main()
