#!/usr/bin/python3
"""What a page that was reloaded needs in order to restore its widgets."""
import unittest

from kernel_client import KernelCase, TIMEOUT_S, text_in


class Widgets(KernelCase):
    def setUp(self):
        self.kernel = self.fresh()

    def send(self, kind, comm_id, **content):
        client = self.kernel.client
        request = client.session.msg(kind, {"comm_id": comm_id, **content})
        client.shell_channel.send(request)
        return request["header"]["msg_id"]

    def hear(self, kind):
        while True:
            message = self.kernel.client.get_iopub_msg(timeout=TIMEOUT_S)
            if message["msg_type"] == kind:
                return message

    def open_controls(self, code):
        """Returns the ids of the comms, and the last output of the cell."""
        _, outputs = self.kernel.run(code)
        return [each["content"]["comm_id"] for each in outputs
                if each["msg_type"] == "comm_open"], outputs[-1]["content"]

    def move(self, comm_id, index):
        self.send("comm_msg", comm_id,
                  data={"method": "update", "state": {"index": index}})
        return self.next_result()

    def next_result(self):
        """The caption of the controls is updated with each result."""
        updates = [self.hear("update_display_data")["content"]
                   for _ in range(2)]
        updates.sort(key=lambda each: "m31-chosen" in str(each))
        self.caption = updates[1]["data"]["text/plain"]
        return updates[0]

    def state_of(self, comm_id):
        request = self.send("comm_msg", comm_id,
                            data={"method": "request_state"})
        reply, = self.kernel.outputs_of(request)
        self.assertEqual(reply["content"]["data"]["method"], "update")
        return reply["content"]["data"]["state"]

    def test_controls_report_their_current_values(self):
        (slider, choice), _ = self.open_controls(
            'live((n, s) => repeat(s, n), slider(1..=3, "n"), '
            'choice(["a", "b"], start: "b"))')
        self.move(slider, 2)
        listed = self.kernel.reply_to(
            self.kernel.client.comm_info("jupyter.widget"))
        self.assertEqual(set(listed["content"]["comms"]), {slider, choice})
        for comm_id, model, index in [(slider, "SelectionSliderModel", 2),
                                      (choice, "DropdownModel", 1)]:
            state = self.state_of(comm_id)
            self.assertEqual((state["_model_name"], state["index"]),
                             (model, index))

    def test_a_widget_without_a_fibril_is_answered_too(self):
        (widget,), _ = self.open_controls(
            'c = comm.open("jupyter.widget", {state: {a: 1, b: 2}})\n'
            'comm.send(c, {method: "update", state: {b: 3}})')
        for data in (5, {"method": 1}, {"method": "update", "state": [1]}):
            self.send("comm_msg", widget, data=data)
        self.assertEqual(self.state_of(widget), {"a": 1, "b": 3})

    def test_the_latest_output_is_sent_again(self):
        (slider,), first = self.open_controls(
            "live(n => n * 10, slider(1..=3))")
        moved = self.move(slider, 1)
        self.assertEqual(moved["data"], {"text/plain": "20"})
        self.assertEqual(moved["metadata"], {"m31": first["transient"]})
        self.assertEqual(moved["metadata"], first["metadata"])
        self.send("comm_msg", slider, data={"method": "request_state"})
        self.assertEqual(self.next_result(), moved)

    def run_cell(self, code, cell_id):
        client = self.kernel.client
        request = client.session.msg(
            "execute_request",
            {"code": code, "silent": False, "store_history": True},
            metadata={"cellId": cell_id})
        client.shell_channel.send(request)
        self.kernel.outputs_of(request["header"]["msg_id"])
        return self.kernel.reply_to(request["header"]["msg_id"])["content"]

    def test_what_is_saved_names_the_chosen_value(self):
        _, outputs = self.kernel.run(
            'live(len, choice(["pen", "stapler"], "product"))')
        self.assertEqual(text_in(outputs).split(), ["product", "pen", "3"])
        moved = self.move(outputs[0]["content"]["comm_id"], 1)
        self.assertEqual((self.caption, moved["data"]["text/plain"]),
                         ("product stapler", "7"))

    def test_a_view_uses_the_present_variables_and_recovers(self):
        self.kernel.run("rate = 10")
        (slider,), first = self.open_controls(
            "live(n => rate // n, slider(0..=5))")
        self.assertIn("error: ", first["data"]["text/plain"])
        self.assertEqual(self.move(slider, 2)["data"], {"text/plain": "5"})
        self.kernel.run("rate = 60")
        self.assertEqual(self.move(slider, 3)["data"], {"text/plain": "20"})
        self.kernel.run('rate = "text"')
        self.assertIn("rate", self.move(slider, 4)["data"]["text/plain"])

    def test_a_timed_view_does_too(self):
        self.kernel.run("n = 1; live(() => 6 // n, 20ms)")
        for n, shown in (0, "error: "), (2, "3"):
            self.kernel.run(f"n = {n}")
            while shown not in text_in([self.hear("update_display_data")]):
                pass

    def test_a_repeated_cell_replaces_its_views(self):
        self.run_cell("spawn sys.sleep(1h)", "other")
        counts = []
        for _ in range(3):
            self.run_cell("live(n => n, slider(1..=3)); live(() => 1, 1h)",
                          "views")
            counts.append(self.kernel.text_of("len(sys.fibrils())"))
        self.assertEqual(counts, ["5\n"] * 3)
        listed = self.kernel.reply_to(
            self.kernel.client.comm_info("jupyter.widget"))
        self.assertEqual(len(listed["content"]["comms"]), 1)

    def test_a_control_outlasts_many_cells(self):
        (slider,), _ = self.open_controls("live(n => n * 10, slider(1..=3))")
        for _ in range(260):
            self.kernel.run("")
        self.assertEqual(self.move(slider, 2)["data"], {"text/plain": "30"})

    def test_each_reply_has_its_request_as_parent(self):
        self.kernel.run('comm.serve("echo", {n: Int}, (x: {n: Int}) => x)')
        self.send("comm_open", "c", target_name="echo", data={})
        requests = [self.send("comm_msg", "c", data={"n": n})
                    for n in range(5)]
        self.assertEqual([self.hear("comm_msg")["parent_header"]["msg_id"]
                          for _ in requests], requests)
        refused = self.send("comm_open", "d", target_name="other", data={})
        self.assertEqual(self.hear("comm_close")["parent_header"]["msg_id"],
                         refused)


if __name__ == "__main__":
    unittest.main()
