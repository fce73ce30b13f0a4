"""An application of Hydra. Each job of a sweep writes its result into the directory of the launch."""
import os

import hydra


@hydra.main(version_base=None)
def square(config):
    with open(f"{config.n}.result", "w") as result:
        print(os.environ["SLURM_ARRAY_TASK_ID"], config.n**2, file=result)


if __name__ == "__main__":
    square()
