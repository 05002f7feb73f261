using Cluster.Data.Pipelines;

namespace Cluster.Data;

/// <summary>Where pipelines begin.</summary>
public sealed partial class ClusterData
{
    /// <summary>
    /// The lines of text files.
    /// <code>
    /// var top = await cluster.Data.ReadText("/data/books").SelectMany(line =&gt; line.Words()).CountByKey().TopAsync(10);
    /// </code>
    /// </summary>
    /// <param name="path">A file, a folder or a glob, as <see cref="JobOptions.Paths"/> has them.</param>
    /// <param name="encoding">See <see cref="JobOptions.Encoding"/>.</param>
    public Dataset<string> ReadText(string path, string? encoding = null) => new(this, new TextNode(Source(path, encoding)));

    /// <summary>
    /// The records of CSV files and Excel workbooks (.xlsx), as people and spreadsheets save them. A record needs a column, or a
    /// <c>key=value</c> folder, for each of its properties. A value that does not fit, a row with too many or too few fields, and a quote
    /// that is not closed fail the job, which names the file and the line. An empty value is null, if the property may be.
    /// </summary>
    /// <param name="path">A file, a folder or a glob, as <see cref="JobOptions.Paths"/> has them.</param>
    /// <param name="options">How the files were written.</param>
    public Dataset<T> ReadCsv<T>(string path, CsvOptions? options = null)
    {
        options ??= new CsvOptions();
        JobOptionsValidation.ThrowIfInvalid(path, options.Encoding);
        return new(this, new CsvNode<T>(new NodeParts([], [], new SourceSettings { Path = path, Encoding = options.Encoding, Csv = options }.Write())));
    }

    /// <summary>
    /// The records of JSON files: an object a line, or an array of objects. Properties find their fields by name, whatever its case, spaces
    /// and underscores. A property needs a field unless it is nullable or has a default. A value that is missing or does not fit fails the
    /// job, which names the file and the line.
    /// </summary>
    /// <inheritdoc cref="ReadText" path="/param"/>
    public Dataset<T> ReadJson<T>(string path, string? encoding = null) => new(this, new JsonNode<T>(Source(path, encoding)));

    /// <summary>
    /// The records of Parquet files. Only the columns are read that the record has properties for; they are found by name, whatever its case, spaces and underscores. A value that
    /// does not fit fails the job, which names the file, the row and the column.
    /// </summary>
    /// <param name="path">A file, a folder or a glob, as <see cref="JobOptions.Paths"/> has them.</param>
    public Dataset<T> ReadParquet<T>(string path)
    {
        JobOptionsValidation.ThrowIfInvalid(path, encoding: null);
        return new(this, new ParquetNode<T>(new NodeParts([], [], new SourceSettings { Path = path, IsParquet = true }.Write())));
    }

    private static NodeParts Source(string path, string? encoding)
    {
        JobOptionsValidation.ThrowIfInvalid(path, encoding);
        return new NodeParts([], [], new SourceSettings { Path = path, Encoding = encoding }.Write());
    }
}
