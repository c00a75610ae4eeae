"""Runs model.py of examples/apps/language-model unchanged, but watches and disturbs its model.

It notes each answer that begins in the file `begun`. While `pause` exists, an answer waits after its second token, and
notes that in `paused`. The model fails, as with a broken GPU, while the file `broken-PID` exists. The question "poison"
always fails.
"""

import os
import pathlib
import runpy
import time

from transformers import AutoModelForCausalLM, AutoTokenizer

load, load_tokenizer = AutoModelForCausalLM.from_pretrained, AutoTokenizer.from_pretrained


def note(name):
    with open(name, "a") as notes:
        print(os.getpid(), file=notes)


def check_device(module, arguments):
    if os.path.exists(f"broken-{os.getpid()}"):
        raise RuntimeError("the device is lost")


def load_breakable(*arguments, **options):
    model = load(*arguments, **options)
    model.register_forward_pre_hook(check_device)
    return model


class WatchedTokenizer:
    def __init__(self, name):
        self.tokenizer = load_tokenizer(name)
        self.eos_token_id = self.tokenizer.eos_token_id

    def apply_chat_template(self, chat, **options):
        note("begun")
        if chat[-1]["content"] == "poison":
            raise ValueError("the question is poison")
        return self.tokenizer.apply_chat_template(chat, **options)

    def decode(self, ids):
        if len(ids) == 3 and os.path.exists("pause"):
            note("paused")
            while os.path.exists("pause"):
                time.sleep(0.1)
        return self.tokenizer.decode(ids)


AutoModelForCausalLM.from_pretrained, AutoTokenizer.from_pretrained = load_breakable, WatchedTokenizer
runpy.run_path(
    str(pathlib.Path(__file__).resolve().parents[2] / "examples/apps/language-model/model.py"), run_name="__main__"
)
