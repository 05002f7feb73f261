"""Runs igraph or GraphX on a list of edges. Each line of input names a job, or asks for the last job's answer."""
import os
import sys

peer, file = sys.argv[1:]


class Igraph:
    def __init__(self):
        # More threads would only add processor time.
        os.environ["OMP_NUM_THREADS"] = "1"
        import igraph
        self.read = igraph.Graph.Read_Edgelist

    def run(self, job):
        if job == "load":
            self.graph = self.read(file)
            return self.graph.ecount
        if job == "pagerank":
            ranks = self.graph.pagerank()
            return lambda: max(ranks)
        if job == "components":
            return self.graph.connected_components("weak").__len__
        if job == "paths":
            distances = self.graph.distances(0)[0]
            return lambda: sum(distance < float("inf") for distance in distances)
        simple = self.graph.as_undirected("collapse").simplify()
        shares = simple.transitivity_local_undirected(mode="zero")
        return lambda: max(round(share * degree * (degree - 1) / 2) for share, degree in zip(shares, simple.degree()))


class GraphX:
    """GraphX has no Python API, so this calls its Scala methods."""

    def __init__(self):
        os.environ.update(SPARK_LOCAL_IP="127.0.0.1", PYSPARK_SUBMIT_ARGS="--driver-memory 4g pyspark-shell")
        from pyspark import SparkConf, SparkContext
        settings = {"driver.host": "127.0.0.1", "ui.enabled": "false", "ui.showConsoleProgress": "false", "log.level": "ERROR"}
        self.context = SparkContext("local[*]", "graphs", conf=SparkConf().setAll([(f"spark.{k}", v) for k, v in settings.items()]))
        self.kept = set()

    def run(self, job):
        java, context = self.context._jvm, self.context._jsc
        spark = java.org.apache.spark
        for number, rdd in context.getPersistentRDDs().items():
            if job == "load" or number not in self.kept:
                rdd.unpersist(True)
        if job == "load":
            memory = spark.storage.StorageLevel.MEMORY_ONLY()
            self.graph = spark.graphx.GraphLoader.edgeListFile(context.sc(), file, False, os.cpu_count(), memory, memory).cache().ops()
            self.vertices, edges = self.graph.numVertices(), self.graph.numEdges()
            self.kept = set(context.getPersistentRDDs())
            return lambda: edges
        result = (self.graph.connectedComponents() if job == "components" else self.graph.staticPageRank(20, 0.15)).vertices()
        result.count()
        values = spark.api.java.JavaPairRDD.fromJavaRDD(result.toJavaRDD()).values()
        if job == "components":
            return values.distinct().count
        return lambda: values.max(java.java.util.Comparator.naturalOrder()) / self.vertices


graphs = {"igraph": Igraph, "GraphX": GraphX}[peer]()
answer = int
for line in map(str.strip, sys.stdin):
    if line != "answer":
        answer = graphs.run(line)
    print(answer() if line == "answer" else 0, flush=True)
