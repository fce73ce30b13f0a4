import org.apache.flink.api.common.functions.FlatMapFunction;
import org.apache.flink.api.java.ExecutionEnvironment;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.util.Collector;

/** A batch job of Flink: `java CountWords REST_PORT JAR FILE` prints the words of a file and their counts. */
public class CountWords {
  public static class Words implements FlatMapFunction<String, Tuple2<String, Integer>> {
    @Override
    public void flatMap(String line, Collector<Tuple2<String, Integer>> out) {
      for (String word : line.trim().split("\\s+")) if (!word.isEmpty()) out.collect(new Tuple2<>(word, 1));
    }
  }

  public static void main(String[] args) throws Exception {
    ExecutionEnvironment flink =
        ExecutionEnvironment.createRemoteEnvironment("127.0.0.1", Integer.parseInt(args[0]), args[1]);
    flink.setParallelism(2);
    for (Tuple2<String, Integer> count : flink.readTextFile(args[2]).flatMap(new Words()).groupBy(0).sum(1).collect()) {
      System.out.println(count.f0 + " " + count.f1);
    }
  }
}
