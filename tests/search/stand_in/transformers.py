"""Stands in for the library, so that language_model_test.py can run without a download. A token is a character. The
next one depends on the name of the model and on all earlier tokens, so a wrong history gives another answer."""

import time
import types
import zlib


class AutoTokenizer:
    eos_token_id = 0

    @classmethod
    def from_pretrained(cls, name):
        return cls()

    def apply_chat_template(self, chat, add_generation_prompt):
        return {"input_ids": [ord(each) for line in chat for each in f"{line['role']}: {line['content']}\n"]}

    def decode(self, ids):
        return "".join(map(chr, ids))


class AutoModelForCausalLM:
    @classmethod
    def from_pretrained(cls, name, dtype):
        model = cls()
        model.name, model.hook = name, lambda *_: None
        return model

    def requires_grad_(self, wanted):
        return self

    def register_forward_pre_hook(self, hook):
        self.hook = hook

    def __call__(self, batch, cache, logits_to_keep):
        self.hook(self, batch)
        time.sleep(0.02)  # so that the clients leave processor time to other tests
        seen = (cache or []) + batch[0]
        return types.SimpleNamespace(cache=seen, logits=types.SimpleNamespace(argmax=lambda: self.next_token(seen)))

    def next_token(self, ids):
        return ord("a") + zlib.crc32(f"{self.name}{ids}".encode()) % 26
