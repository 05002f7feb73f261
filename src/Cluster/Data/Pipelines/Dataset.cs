using Cluster.Data.Pipelines;

namespace Cluster.Data;

/// <summary>
/// Items that come from files, worked on by all silos. Operators have LINQ's names and do nothing by themselves: <see cref="ToListAsync"/>, <see cref="CountAsync"/>
/// and the methods that write files run a job, with all that <see cref="ClusterData.StartAsync(JobOptions, CancellationToken)"/> promises.
/// <para>
/// Functions run on the silos. They may use local variables whose values can be sent (primitives, text, dates, Guid, enums, records, and arrays, lists, sets and
/// dictionaries of these), as they are when the job starts.
/// </para>
/// </summary>
public sealed class Dataset<T>
{
    internal Dataset(ClusterData data, Node<T> node)
    {
        Data = data;
        Node = node;
    }

    internal ClusterData Data { get; }

    internal Node<T> Node { get; }

    /// <summary>What a function makes of each item.</summary>
    public Dataset<TResult> Select<TResult>(Func<T, TResult> selector) => Then(new SelectNode<T, TResult>(Parts(selector)));

    /// <summary>All that a function makes of each item.</summary>
    public Dataset<TResult> SelectMany<TResult>(Func<T, IEnumerable<TResult>> selector) => Then(new SelectManyNode<T, TResult>(Parts(selector)));

    /// <summary>The items that a condition holds for.</summary>
    public Dataset<T> Where(Func<T, bool> predicate) => Then(new WhereNode<T>(Parts(predicate)));

    /// <summary>The items of both datasets.</summary>
    public Dataset<T> Concat(Dataset<T> other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return Then(new ConcatNode<T>(new NodeParts([Node, other.Node], [])));
    }

    /// <summary>Each different item of both datasets once, in their order.</summary>
    public Dataset<T> Union(Dataset<T> other) => Concat(other).Distinct();

    /// <summary>Each different item once, in their order.</summary>
    public Dataset<T> Distinct() => Then(new DistinctNode<T>(Parts()));

    /// <summary>Each different item with how often it occurs, in the order of the items.</summary>
    public Dataset<KeyValuePair<T, long>> CountByKey() => Then(new CountByKeyNode<T>(Parts()));

    /// <summary>The items with equal keys together. A key is a value: a primitive, text, a date, a record, a tuple or an anonymous type.</summary>
    public GroupedDataset<TKey, T> GroupBy<TKey>(Func<T, TKey> keySelector)
    {
        ArgumentNullException.ThrowIfNull(keySelector);
        return new(Data, Node, keySelector);
    }

    /// <summary>
    /// What a function makes of each pair of items whose keys are equal. The items of this dataset that have one key must fit into a silo's memory.
    /// </summary>
    public Dataset<TResult> Join<TOther, TKey, TResult>(
        Dataset<TOther> other, Func<T, TKey> keySelector, Func<TOther, TKey> otherKeySelector, Func<T, TOther, TResult> resultSelector)
    {
        ArgumentNullException.ThrowIfNull(other);
        ArgumentNullException.ThrowIfNull(keySelector);
        ArgumentNullException.ThrowIfNull(otherKeySelector);
        ArgumentNullException.ThrowIfNull(resultSelector);
        return Then(new JoinNode<T, TOther, TKey, TResult>(new NodeParts([Node, other.Node], [keySelector, otherKeySelector, resultSelector])));
    }

    /// <summary>
    /// The items from the least key to the greatest; those with equal keys stay in their order. Text compares by its characters' numbers. Sort by several values with a tuple.
    /// </summary>
    public Dataset<T> OrderBy<TKey>(Func<T, TKey> keySelector) => Order(keySelector, descending: false);

    /// <summary>The items from the greatest key to the least. See <see cref="OrderBy"/>.</summary>
    public Dataset<T> OrderByDescending<TKey>(Func<T, TKey> keySelector) => Order(keySelector, descending: true);

    /// <summary>The first items. After <see cref="OrderBy"/>, a silo keeps no more than that many.</summary>
    public Dataset<T> Take(int count)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(count);
        return Then(Node.First(count));
    }

    /// <summary>Runs the pipeline and yields all items. They must fit into 4 MiB, compressed; write more than that to a file.</summary>
    /// <exception cref="JobFailedException">The job failed; the message says why.</exception>
    /// <exception cref="ArgumentException">A function uses what cannot be sent to the silos; the message names the variable.</exception>
    public Task<IReadOnlyList<T>> ToListAsync(CancellationToken cancellationToken = default) => PipelineJob.ListAsync(Data, Node, cancellationToken);

    /// <summary>Runs the pipeline and yields how many items there are.</summary>
    /// <inheritdoc cref="ToListAsync" path="/exception"/>
    public async Task<long> CountAsync(CancellationToken cancellationToken = default) =>
        (await PipelineJob.ListAsync(Data, new CountNode<T>(Parts()), cancellationToken).ConfigureAwait(false))[0];

    /// <summary>Runs the pipeline and yields the items with the greatest keys, the greatest first.</summary>
    /// <inheritdoc cref="ToListAsync" path="/exception"/>
    public Task<IReadOnlyList<T>> TopAsync<TKey>(int count, Func<T, TKey> keySelector, CancellationToken cancellationToken = default) =>
        OrderByDescending(keySelector).Take(count).ToListAsync(cancellationToken);

    /// <summary>
    /// Runs the pipeline and writes its items to a CSV file in UTF-8, with titles and a line for each. The file appears whole under its name, in place of one that had it, or not at all.
    /// </summary>
    /// <param name="path">An absolute path, in a folder that exists and that all silos can write to.</param>
    /// <param name="cancellationToken">Stops the waiting and the job.</param>
    /// <inheritdoc cref="ToListAsync" path="/exception"/>
    public Task<JobResult> WriteCsvAsync(string path, CancellationToken cancellationToken = default) => WriteAsync(path, ItemFormats.Csv, cancellationToken);

    /// <summary>Runs the pipeline and writes its items to a CSV file, optionally one that is safe to open in a spreadsheet.</summary>
    /// <param name="path">An absolute path, in a folder that exists and that all silos can write to.</param>
    /// <param name="escapeFormulas">
    /// True puts an apostrophe before each string that begins with <c>=</c>, <c>+</c>, <c>-</c>, <c>@</c>, a tab or a carriage return, so
    /// that a spreadsheet does not run it as a formula. So do digits that it would change, such as <c>007</c>. Numbers stay as they are.
    /// Programs that read the file see the apostrophe.
    /// </param>
    /// <param name="cancellationToken">Stops the waiting and the job.</param>
    /// <inheritdoc cref="ToListAsync" path="/exception"/>
    public Task<JobResult> WriteCsvAsync(string path, bool escapeFormulas, CancellationToken cancellationToken = default) =>
        WriteAsync(path, ItemFormats.Csv, cancellationToken, escapeFormulas);

    /// <summary>
    /// Runs the pipeline and writes its items to a JSON Lines file: a JSON value a line.
    /// See <see cref="WriteCsvAsync(string, CancellationToken)"/>.
    /// </summary>
    /// <inheritdoc cref="WriteCsvAsync(string, CancellationToken)" path="/param"/>
    /// <inheritdoc cref="ToListAsync" path="/exception"/>
    public Task<JobResult> WriteJsonAsync(string path, CancellationToken cancellationToken = default) => WriteAsync(path, ItemFormats.Json, cancellationToken);

    /// <summary>
    /// Runs the pipeline and writes its items to a Parquet file, with a column for each of their properties.
    /// Decimals get 6 to 18 places, as their values need, and times are kept to the microsecond.
    /// See <see cref="WriteCsvAsync(string, CancellationToken)"/>.
    /// </summary>
    /// <inheritdoc cref="WriteCsvAsync(string, CancellationToken)" path="/param"/>
    /// <inheritdoc cref="ToListAsync" path="/exception"/>
    public Task<JobResult> WriteParquetAsync(string path, CancellationToken cancellationToken = default) => WriteAsync(path, ItemFormats.Parquet, cancellationToken);

    private Task<JobResult> WriteAsync(string path, string format, CancellationToken cancellationToken, bool escapeFormulas = false)
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        return PipelineJob.RunAsync(Data, Node, path, format, escapeFormulas, cancellationToken);
    }

    private Dataset<T> Order<TKey>(Func<T, TKey> keySelector, bool descending) =>
        Then(new OrderNode<T, TKey>(Parts(keySelector) with { Settings = new OrderSettings(descending, null).Write() }));

    private Dataset<TResult> Then<TResult>(Node<TResult> node) => new(Data, node);

    private NodeParts Parts(params Delegate[] functions)
    {
        foreach (var function in functions)
        {
            ArgumentNullException.ThrowIfNull(function);
        }

        return new NodeParts([Node], functions);
    }
}

/// <summary>Operators of datasets of one kind.</summary>
public static class DatasetExtensions
{
    /// <summary>
    /// All texts that a function adds for each text, which it reads as valid UTF-8; null reads as empty. Between <see cref="ClusterData.ReadText"/> and <see cref="Dataset{T}.CountByKey"/> or
    /// <see cref="Dataset{T}.Distinct"/> no string is made.
    /// </summary>
    public static Dataset<string> SelectMany(this Dataset<string> texts, Utf8Selector selector)
    {
        ArgumentNullException.ThrowIfNull(texts);
        ArgumentNullException.ThrowIfNull(selector);
        return new(texts.Data, new SelectUtf8Node(new NodeParts([texts.Node], [selector])));
    }

    /// <summary>Runs the pipeline and yields the most frequent keys, the most frequent first; those that occur as often in the order of the keys.</summary>
    /// <inheritdoc cref="Dataset{T}.ToListAsync" path="/exception"/>
    public static Task<IReadOnlyList<KeyValuePair<TKey, long>>> TopAsync<TKey>(
        this Dataset<KeyValuePair<TKey, long>> counts, int count, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(counts);
        ArgumentOutOfRangeException.ThrowIfNegative(count);
        var order = new CountOrderNode<TKey>(new NodeParts([counts.Node], [], new OrderSettings(Descending: true, count).Write()));
        return PipelineJob.ListAsync(counts.Data, order, cancellationToken);
    }
}
