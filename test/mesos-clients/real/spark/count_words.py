"""
Counts the words of a text with Spark, as often as it is asked to: for each file N.ask in a directory it writes N.tsv,
with the most frequent word first. The file N.running says that executors work on it. The file "end" ends the program.

Usage: spark-submit [options] count_words.py DIRECTORY TEXT
"""
import os
import sys
import time

from pyspark import SparkContext


def count(context, text, name):
    def slowly(lines):
        # Long enough to be disturbed.
        open(name + ".running", "a").close()
        time.sleep(1)
        return (word for line in lines for word in line.split())

    words = context.textFile(text, 6).mapPartitions(slowly).map(lambda word: (word, 1))
    counts = words.reduceByKey(lambda a, b: a + b, 2).collect()
    with open(name + ".part", "w") as out:
        for word, number in sorted(counts, key=lambda pair: (-pair[1], pair[0])):
            out.write(f"{word}\t{number}\n")
    os.rename(name + ".part", name + ".tsv")


def main(directory, text):
    context = SparkContext(appName="count words")
    done = set()
    while True:
        asked = {name[:-4] for name in os.listdir(directory) if name.endswith(".ask")}
        for name in sorted(asked - done):
            count(context, text, os.path.join(directory, name))
            done.add(name)
        if os.path.exists(os.path.join(directory, "end")):
            break
        time.sleep(0.1)
    context.stop()


main(*sys.argv[1:])
