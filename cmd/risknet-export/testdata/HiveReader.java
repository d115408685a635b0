import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.List;
import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hive.ql.io.parquet.MapredParquetInputFormat;
import org.apache.hadoop.hive.ql.io.parquet.serde.ParquetHiveSerDe;
import org.apache.hadoop.hive.ql.parse.ParseDriver;
import org.apache.hadoop.hive.serde2.SerDeUtils;
import org.apache.hadoop.io.ArrayWritable;
import org.apache.hadoop.io.NullWritable;
import org.apache.hadoop.mapred.FileSplit;
import org.apache.hadoop.mapred.JobConf;
import org.apache.hadoop.mapred.RecordReader;
import org.apache.hadoop.mapred.Reporter;

/**
 * Prints the rows of Parquet files as JSON, as Hive reads them.
 *
 * <p>Arguments: a CREATE TABLE statement, its column names, their types, and the files.
 */
public class HiveReader {
  public static void main(String[] args) throws Exception {
    PrintStream out = System.out;
    System.setOut(System.err); // Hive 2's Parquet library logs to System.out
    new ParseDriver().parse(args[0]);
    String names = args[1];
    String types = args[2];

    JobConf job = new JobConf();
    job.set("columns", names);
    job.set("columns.types", types);
    job.set("hive.io.file.readcolumn.ids",
        IntStream.range(0, names.split(",").length).mapToObj(Integer::toString).collect(Collectors.joining(",")));
    job.setBoolean("hive.io.file.read.all.columns", false);
    Properties table = new Properties();
    table.setProperty("columns", names);
    table.setProperty("columns.types", types);
    ParquetHiveSerDe serde = new ParquetHiveSerDe();
    serde.initialize(job, table);

    for (String file : List.of(args).subList(3, args.length)) {
      FileSplit split = new FileSplit(new Path("file://" + file), 0, Files.size(Paths.get(file)), new String[0]);
      RecordReader<NullWritable, ArrayWritable> reader = new MapredParquetInputFormat().getRecordReader(split, job, Reporter.NULL);
      ArrayWritable row = reader.createValue();
      while (reader.next(NullWritable.get(), row)) {
        out.println(SerDeUtils.getJSONString(serde.deserialize(row), serde.getObjectInspector()));
      }
      reader.close();
    }
  }
}
