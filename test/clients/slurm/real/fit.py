"""Trains one step with Lightning on two nodes. Each process prints its rank and the weight that results."""
import os
import socket

import pytorch_lightning as lightning
import torch

# All network namespaces have the machine's host name, which Gloo would resolve to a loopback address.
os.environ["GLOO_SOCKET_IFNAME"] = next(name for _, name in socket.if_nameindex() if name.startswith("mi"))


class Model(lightning.LightningModule):
    def __init__(self):
        super().__init__()
        self.weight = torch.nn.Parameter(torch.zeros(1))

    def training_step(self, batch, _index):
        return -(self.weight * batch).sum()

    def configure_optimizers(self):
        return torch.optim.SGD(self.parameters(), lr=1)


model = Model()
trainer = lightning.Trainer(accelerator="cpu", strategy="ddp", devices=1, num_nodes=2, max_epochs=1, barebones=True)
trainer.fit(model, torch.utils.data.DataLoader(torch.tensor([2.0, 4.0])))

# The gradient is the mean of both samples only if the ranks have different ones, and exchange them.
print(f"rank {trainer.global_rank} of {trainer.world_size}, weight {model.weight.item()}", flush=True)
