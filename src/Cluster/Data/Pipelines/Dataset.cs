using Cluster.Data.Pipelines;

namespace Cluster.Data;

/// <summary>
/// A collection of items that are read from files and processed by all silos. Operators are named as in LINQ and are lazy.
/// <see cref="ToListAsync"/>, <see cref="CountAsync"/> and the methods that write files run a job, with the same guarantees as
/// <see cref="ClusterData.StartAsync(JobOptions, CancellationToken)"/>.
/// <para>
/// Functions run on the silos. They may capture local variables of these types: primitives, strings, dates, Guid, enums, cultures,
/// records, and arrays, lists, sets and dictionaries of those. They see the values that these variables and static fields have when the job
/// starts, and must not change them. Their current culture is that of the program when it starts the job.
/// </para>
/// <para>
/// Groups, joins and distinct items are in key order. After <see cref="OrderBy"/>, they are in the order that LINQ gives them.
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

    /// <summary>Projects each item into a new form.</summary>
    public Dataset<TResult> Select<TResult>(Func<T, TResult> selector) => Then(new SelectNode<T, TResult>(Parts(selector)));

    /// <summary>Projects each item to a sequence and flattens the sequences.</summary>
    public Dataset<TResult> SelectMany<TResult>(Func<T, IEnumerable<TResult>> selector) =>
        Then(new SelectManyNode<T, TResult>(Parts(selector)));

    /// <summary>Filters the items by a predicate.</summary>
    public Dataset<T> Where(Func<T, bool> predicate) => Then(new WhereNode<T>(Parts(predicate)));

    /// <summary>
    /// Makes a prediction for each item, with the version of a published model that is being served when the job starts. Each of the
    /// model's columns needs a property of the same name, ignoring case and underscores. An item that the model rejects fails the job.
    /// </summary>
    /// <param name="model">The name of the model.</param>
    public Dataset<PredictedItem<T>> Predict(string model) =>
        Then(new PredictItemsNode<T, T>(Parts() with { Settings = new PinnedModel(model).Write() }));

    /// <summary>Makes a prediction for a row that is computed from each item. See <see cref="Predict(string)"/>.</summary>
    /// <param name="model">The name of the model.</param>
    /// <param name="row">Returns an object with the model's columns or, for a model from another tool, an array of its inputs.</param>
    public Dataset<PredictedItem<T>> Predict<TRow>(string model, Func<T, TRow> row) =>
        Then(new PredictItemsNode<T, TRow>(Parts(row) with { Settings = new PinnedModel(model).Write() }));

    /// <summary>Concatenates two datasets.</summary>
    public Dataset<T> Concat(Dataset<T> other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return Then(new ConcatNode<T>(new NodeParts([Node, other.Node], [])));
    }

    /// <summary>Returns the distinct items of two datasets. See <see cref="Distinct"/>.</summary>
    public Dataset<T> Union(Dataset<T> other) => Concat(other).Distinct();

    /// <summary>Returns the distinct items, sorted. After a sort, they keep its order.</summary>
    public Dataset<T> Distinct() => Then<T>(Node.IsSorted ? new DistinctByNode<T, T>(Parts()) : new DistinctNode<T>(Parts()));

    /// <summary>Returns the first item of each distinct key, sorted by key. After a sort, the items keep its order.</summary>
    public Dataset<T> DistinctBy<TKey>(Func<T, TKey> keySelector) => Then(new DistinctByNode<T, TKey>(Parts(keySelector)));

    /// <summary>Counts the occurrences of each distinct item. The results are sorted by item.</summary>
    public Dataset<KeyValuePair<T, long>> CountByKey() => Then(new CountByKeyNode<T>(Parts()));

    /// <summary>
    /// Groups the items by key. Keys are compared by value, and may be primitives, strings, dates, records, tuples or anonymous types.
    /// </summary>
    public GroupedDataset<TKey, T> GroupBy<TKey>(Func<T, TKey> keySelector)
    {
        ArgumentNullException.ThrowIfNull(keySelector);
        return new(Data, Node, keySelector);
    }

    /// <summary>
    /// Joins two datasets on equal keys and projects each matching pair. For any one key, the items of this dataset must fit in a silo's
    /// memory.
    /// </summary>
    public Dataset<TResult> Join<TOther, TKey, TResult>(
        Dataset<TOther> other, Func<T, TKey> keySelector, Func<TOther, TKey> otherKeySelector, Func<T, TOther, TResult> resultSelector)
    {
        ArgumentNullException.ThrowIfNull(other);
        ArgumentNullException.ThrowIfNull(keySelector);
        ArgumentNullException.ThrowIfNull(otherKeySelector);
        ArgumentNullException.ThrowIfNull(resultSelector);
        return Then(
            new JoinNode<T, TOther, TKey, TResult>(new NodeParts([Node, other.Node], [keySelector, otherKeySelector, resultSelector])));
    }

    /// <summary>
    /// Joins two datasets on equal keys, and pairs each item of this dataset that has no match with null, or with the default of a value
    /// type. For any one key, the items of the other dataset must fit in a silo's memory.
    /// </summary>
    public Dataset<TResult> LeftJoin<TOther, TKey, TResult>(
        Dataset<TOther> other, Func<T, TKey> keySelector, Func<TOther, TKey> otherKeySelector, Func<T, TOther?, TResult> resultSelector)
    {
        ArgumentNullException.ThrowIfNull(other);
        var parts = Parts(otherKeySelector, keySelector, resultSelector) with { Inputs = [other.Node, Node] };
        return Then(new LeftJoinNode<TOther, T, TKey, TResult>(parts));
    }

    /// <summary>Sorts the items by key in ascending order. The sort is stable, and strings are compared by character code.</summary>
    public Dataset<T> OrderBy<TKey>(Func<T, TKey> keySelector) => Order(keySelector, descending: false);

    /// <summary>Sorts the items by key in descending order. See <see cref="OrderBy"/>.</summary>
    public Dataset<T> OrderByDescending<TKey>(Func<T, TKey> keySelector) => Order(keySelector, descending: true);

    /// <summary>Adds an ascending key to a sort. It orders the items whose earlier keys are equal.</summary>
    /// <exception cref="InvalidOperationException">The previous operator is not a sort.</exception>
    public Dataset<T> ThenBy<TKey>(Func<T, TKey> keySelector)
    {
        ArgumentNullException.ThrowIfNull(keySelector);
        return Then(Node.ThenBy(keySelector, descending: false));
    }

    /// <summary>Adds a descending key to a sort. See <see cref="ThenBy"/>.</summary>
    /// <inheritdoc cref="ThenBy" path="/exception"/>
    public Dataset<T> ThenByDescending<TKey>(Func<T, TKey> keySelector)
    {
        ArgumentNullException.ThrowIfNull(keySelector);
        return Then(Node.ThenBy(keySelector, descending: true));
    }

    /// <summary>
    /// Returns the given number of items from the start. After <see cref="OrderBy"/>, each silo keeps at most that many items.
    /// </summary>
    public Dataset<T> Take(int count)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(count);
        return Then(Node.First(count));
    }

    /// <summary>
    /// Runs the pipeline and returns all items. They must fit in 4 MiB when compressed; use <see cref="ToAsyncEnumerable"/> for more.
    /// </summary>
    /// <exception cref="JobFailedException">The job failed. The message gives the cause.</exception>
    /// <exception cref="ArgumentException">
    /// A function changes a variable, or captures one that cannot be sent to the silos. The message names it.
    /// </exception>
    public Task<IReadOnlyList<T>> ToListAsync(CancellationToken cancellationToken = default) =>
        PipelineJob.ListAsync(Data, Node, cancellationToken);

    /// <summary>
    /// Runs the pipeline when it is enumerated, and then yields any number of items in order, holding about 2 MiB of them at a time. The
    /// rest wait in the main store, for up to a day, and are deleted when the enumeration ends.
    /// </summary>
    /// <inheritdoc cref="ToListAsync" path="/exception"/>
    public IAsyncEnumerable<T> ToAsyncEnumerable(CancellationToken cancellationToken = default) =>
        PipelineJob.EnumerateAsync(Data, Node, cancellationToken);

    /// <summary>Runs the pipeline and returns the number of items.</summary>
    /// <inheritdoc cref="ToListAsync" path="/exception"/>
    public async Task<long> CountAsync(CancellationToken cancellationToken = default) =>
        (await PipelineJob.ListAsync(Data, new CountNode<T>(Parts()), cancellationToken).ConfigureAwait(false))[0];

    /// <summary>Runs the pipeline and returns the items with the highest keys, in descending order.</summary>
    /// <inheritdoc cref="ToListAsync" path="/exception"/>
    public Task<IReadOnlyList<T>> TopAsync<TKey>(int count, Func<T, TKey> keySelector, CancellationToken cancellationToken = default) =>
        OrderByDescending(keySelector).Take(count).ToListAsync(cancellationToken);

    /// <summary>
    /// Runs the pipeline and writes its items to a UTF-8 CSV file, with a header row and one row per item. The file appears atomically and
    /// replaces any existing file.
    /// </summary>
    /// <param name="path">A path in a store, or an absolute path in an existing folder that all silos can write to.</param>
    /// <param name="cancellationToken">Cancels the wait and the job.</param>
    /// <inheritdoc cref="ToListAsync" path="/exception"/>
    public Task<JobResult> WriteCsvAsync(string path, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(Dataset<>));
        return WriteAsync(path, ItemFormats.Csv, cancellationToken);
    }

    /// <summary>Runs the pipeline and writes its items to a CSV file, optionally making it safe to open in a spreadsheet.</summary>
    /// <param name="path">A path in a store, or an absolute path in an existing folder that all silos can write to.</param>
    /// <param name="escapeFormulas">
    /// True to prefix an apostrophe to each string that begins with <c>=</c>, <c>+</c>, <c>-</c>, <c>@</c>, a tab or a carriage return, so
    /// that a spreadsheet does not run it as a formula. Strings of digits that a spreadsheet would alter, such as <c>007</c>, are also
    /// prefixed. Numbers are unchanged. Programs that read the file see the apostrophe.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait and the job.</param>
    /// <inheritdoc cref="ToListAsync" path="/exception"/>
    public Task<JobResult> WriteCsvAsync(string path, bool escapeFormulas, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(Dataset<>));
        return WriteAsync(path, escapeFormulas ? ItemFormats.EscapedCsv : ItemFormats.Csv, cancellationToken);
    }

    /// <summary>
    /// Runs the pipeline and writes its items to a JSON Lines file, one JSON value per line. See
    /// <see cref="WriteCsvAsync(string, CancellationToken)"/>.
    /// </summary>
    /// <inheritdoc cref="WriteCsvAsync(string, CancellationToken)" path="/param"/>
    /// <inheritdoc cref="ToListAsync" path="/exception"/>
    public Task<JobResult> WriteJsonAsync(string path, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(Dataset<>));
        return WriteAsync(path, ItemFormats.Json, cancellationToken);
    }

    /// <summary>
    /// Runs the pipeline and writes its items to a Parquet file, with one column per property. Decimals get 6 to 18 decimal places, as
    /// their values require, and times have microsecond precision. See <see cref="WriteCsvAsync(string, CancellationToken)"/>.
    /// </summary>
    /// <inheritdoc cref="WriteCsvAsync(string, CancellationToken)" path="/param"/>
    /// <inheritdoc cref="ToListAsync" path="/exception"/>
    public Task<JobResult> WriteParquetAsync(string path, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(Dataset<>));
        return WriteAsync(path, ItemFormats.Parquet, cancellationToken);
    }

    /// <summary>
    /// Runs the pipeline and writes its items to a Delta Lake table, with one column per property. All silos write data files, and one
    /// commit publishes them, exactly once. A table does not keep the order of the items.
    /// </summary>
    /// <param name="name">The table's name.</param>
    /// <param name="mode">What to do if the table exists.</param>
    /// <param name="partitionBy">The columns to partition by. An append uses the table's partitions, and need not name them.</param>
    /// <param name="cancellationToken">Cancels the wait, and the job unless it has begun to commit.</param>
    /// <returns>A result with the number of rows in <see cref="JobResult.Total"/>, and the <see cref="JobResult.TableVersion"/>.</returns>
    /// <exception cref="JobFailedException">The job failed. The message gives the cause.</exception>
    /// <exception cref="AccessDeniedException">The silos have access rules, and this program may not write the table.</exception>
    public Task<JobResult> WriteTableAsync(
        string name, TableWriteMode mode = TableWriteMode.Create, IReadOnlyList<string>? partitionBy = null,
        CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(Dataset<>));
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (!Enum.IsDefined(mode))
            throw new ArgumentOutOfRangeException(nameof(mode), mode, "The mode must be Create, Append or Replace.");

        foreach (var column in partitionBy ??= [])
            ArgumentException.ThrowIfNullOrEmpty(column, nameof(partitionBy));

        var write = new TableWriteNode<T>(Parts() with { Settings = new TableTarget(name, mode, partitionBy).Write() });
        return PipelineJob.RunAsync(Data, write, null, ItemFormats.Parquet, cancellationToken);
    }

    private Task<JobResult> WriteAsync(string path, string format, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        return PipelineJob.RunAsync(Data, Node, path, format, cancellationToken);
    }

    private Dataset<T> Order<TKey>(Func<T, TKey> keySelector, bool descending) =>
        Then(new OrderNode<T, TKey>(Parts(keySelector) with { Settings = new OrderSettings(descending, null).Write() }));

    private Dataset<TResult> Then<TResult>(Node<TResult> node) => new(Data, node);

    private NodeParts Parts(params Delegate[] functions)
    {
        foreach (var function in functions)
            ArgumentNullException.ThrowIfNull(function);

        return new NodeParts([Node], functions);
    }
}

/// <summary>Operators for datasets with specific item types.</summary>
public static class DatasetExtensions
{
    /// <summary>
    /// Projects each string to any number of strings, working on UTF-8 bytes. The selector always receives valid UTF-8, and receives null
    /// as empty. No strings are allocated when this operator is used between <see cref="ClusterData.ReadText"/> and
    /// <see cref="Dataset{T}.CountByKey"/> or <see cref="Dataset{T}.Distinct"/>.
    /// </summary>
    public static Dataset<string> SelectMany(this Dataset<string> texts, Utf8Selector selector)
    {
        ArgumentNullException.ThrowIfNull(texts);
        ArgumentNullException.ThrowIfNull(selector);
        return new(texts.Data, new SelectUtf8Node(new NodeParts([texts.Node], [selector])));
    }

    /// <summary>Runs the pipeline and returns the most frequent keys, by descending count. Ties are sorted by key.</summary>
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
