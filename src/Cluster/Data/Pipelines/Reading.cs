using Cluster.Data.Pipelines;
using Cluster.Sql;

namespace Cluster.Data;

/// <summary>The methods that begin a pipeline.</summary>
public sealed partial class ClusterData
{
    /// <summary>
    /// Creates a dataset of the lines of text files.
    /// <code>
    /// var top = await cluster.Data.ReadText("/data/books").SelectMany(line =&gt; line.Words()).CountByKey().TopAsync(10);
    /// </code>
    /// </summary>
    /// <param name="path">A file, folder or glob. See <see cref="JobOptions.Paths"/>.</param>
    /// <param name="encoding">See <see cref="JobOptions.Encoding"/>.</param>
    public Dataset<string> ReadText(string path, string? encoding = null) => new(this, new TextNode(Source(path, encoding)));

    /// <summary>
    /// Creates a dataset of the records in CSV files and Excel workbooks (.xlsx), including hand-edited files and spreadsheet exports. Each
    /// property needs a matching column or <c>key=value</c> folder. An empty value becomes null if the property is nullable. A value that
    /// cannot be converted, a row with too many or too few fields, or an unclosed quote fails the job, and the error names the file and
    /// line.
    /// </summary>
    /// <param name="path">A file, folder or glob. See <see cref="JobOptions.Paths"/>.</param>
    /// <param name="options">The format of the files.</param>
    public Dataset<T> ReadCsv<T>(string path, CsvOptions? options = null)
    {
        options ??= new CsvOptions();
        JobOptionsValidation.ThrowIfInvalid(path, options.Encoding);
        return new(
            this,
            new CsvNode<T>(new NodeParts([], [], new SourceSettings { Path = path, Encoding = options.Encoding, Csv = options }.Write())));
    }

    /// <summary>
    /// Creates a dataset of the records in JSON files, which contain one object per line or an array of objects. Properties are matched to
    /// fields by name, ignoring case, spaces and underscores. Each property needs a field unless it is nullable or has a default. A value
    /// that is missing or cannot be converted fails the job, and the error names the file and line.
    /// </summary>
    /// <inheritdoc cref="ReadText" path="/param"/>
    public Dataset<T> ReadJson<T>(string path, string? encoding = null) => new(this, new JsonNode<T>(Source(path, encoding)));

    /// <summary>
    /// Creates a dataset of the records in Parquet files. Only columns that match a property are read. They are matched by name, ignoring
    /// case, spaces and underscores. A value that cannot be converted fails the job, and the error names the file, row and column.
    /// </summary>
    /// <param name="path">A file, folder or glob. See <see cref="JobOptions.Paths"/>.</param>
    public Dataset<T> ReadParquet<T>(string path)
    {
        JobOptionsValidation.ThrowIfInvalid(path, encoding: null);
        return new(this, new ParquetNode<T>(new NodeParts([], [], new SourceSettings { Path = path, IsParquet = true }.Write())));
    }

    /// <summary>
    /// Creates a dataset of the rows of a table, in no particular order. Properties match columns as in <see cref="ReadParquet{T}"/>. A job
    /// reads one version of the table, whatever is written while it runs. It reads all data files: to skip files by a filter, use
    /// <see cref="ReadSql{T}"/>.
    /// </summary>
    /// <param name="name">
    /// The table's name. To read a view, use <see cref="ReadSql{T}"/>. A job fails on a live copy or keyed table that is incomplete, or
    /// that a fault has stopped, unless the name has the form <c>stale.orders</c>.
    /// </param>
    /// <param name="version">The version to read, or null for the latest one when the job starts.</param>
    public Dataset<T> ReadTable<T>(string name, long? version = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentOutOfRangeException.ThrowIfNegative(version ?? 0, nameof(version));
        var settings = new SourceSettings { Path = SourceSettings.TablePrefix + name, Table = name, Version = version };
        return new(this, new TableNode<T>(new NodeParts([], [], settings.Write())));
    }

    /// <summary>
    /// Creates a dataset of a query's rows, in the query's order. Properties match columns as in <see cref="ReadParquet{T}"/>. The query
    /// runs before each job, and its result stays in the main store until the job ends. If the query fails, the method that runs the
    /// pipeline throws <see cref="SqlFailedException"/>.
    /// </summary>
    public Dataset<T> ReadSql<T>(SqlQuery query)
    {
        ArgumentNullException.ThrowIfNull(query);
        var settings = new SourceSettings { Path = ExportedRows.Prefix, IsParquet = true };
        return new(this, new ParquetNode<T>(new NodeParts([], [], settings.Write())) { Query = query });
    }

    private static NodeParts Source(string path, string? encoding)
    {
        JobOptionsValidation.ThrowIfInvalid(path, encoding);
        return new NodeParts([], [], new SourceSettings { Path = path, Encoding = encoding }.Write());
    }
}
