using System.Text.Json;
using System.Text.Json.Nodes;
using Parquet;
using Parquet.Schema;

namespace Cluster.Silo.Tables;

/// <summary>Converts between actions and a classic checkpoint, which is a Parquet file with a struct column for each kind.</summary>
/// <remarks>Writers differ in which fields are optional and in the inner names of lists and maps, so this works on raw levels.</remarks>
internal static class Checkpoints
{
    private const int RowsPerGroup = 10_000;

    public static async Task<byte[]> WriteAsync(IEnumerable<LogAction> actions, CancellationToken cancellationToken)
    {
        var schema = Schema(isRead: false);
        using var bytes = new MemoryStream();
        await using (var file = await ParquetWriter.CreateAsync(schema, bytes, cancellationToken: cancellationToken))
        {
            foreach (var chunk in actions.Chunk(RowsPerGroup))
            {
                using var group = file.CreateRowGroup();
                var rows = Array.ConvertAll(chunk, action => new Cell(JsonSerializer.SerializeToNode(action, LogAction.Json), 0, 0));
                foreach (var (leaf, cells) in schema.Fields.SelectMany(field => Shred(field, rows)))
                {
                    await (Type.GetTypeCode(leaf.ClrType) switch
                    {
                        TypeCode.Boolean => WriteAsync(group, leaf, cells, value => (bool)value, cancellationToken),
                        TypeCode.Int32 => WriteAsync(group, leaf, cells, value => (int)value, cancellationToken),
                        TypeCode.Int64 => WriteAsync(group, leaf, cells, value => (long)value, cancellationToken),
                        _ => WriteAsync(group, leaf, cells, value => ((string?)value).AsMemory(), cancellationToken),
                    });
                }
            }
        }

        return bytes.ToArray();
    }

    public static async Task<List<LogAction>> ReadAsync(byte[] bytes, CancellationToken cancellationToken)
    {
        await using var file = await ParquetReader.CreateAsync(
            new MemoryStream(bytes), new ParquetOptions { TreatByteArrayAsString = true }, cancellationToken: cancellationToken);
        var actions = new List<LogAction>();
        for (var i = 0; i < file.RowGroupCount; i++)
        {
            using var group = file.OpenRowGroupReader(i);
            var rows = await AssembleAsync(group, file.Schema.Fields, Schema(isRead: true).Fields, cancellationToken);
            actions.AddRange(rows.Select(row => row.Deserialize<LogAction>(LogAction.Json)).OfType<LogAction>());
        }

        return actions;
    }

    /// <summary>Cluster reads sidecars, and writes no table that has them.</summary>
    private static ParquetSchema Schema(bool isRead)
    {
        return new(
        [
            new StructField("txn", Text("appId"), Long("version"), Long("lastUpdated")),
            File("add", Map("partitionValues"), Long("size"), Long("modificationTime"), Flag("dataChange"), Text("stats"), Map("tags")),
            File("remove", Long("deletionTimestamp"), Flag("dataChange"), Map("partitionValues"), Long("size")),
            .. isRead ? [new StructField("sidecar", Text("path"))] : Array.Empty<Field>(),
            new StructField(
                "metaData", Text("id"), Text("name"), Text("description"), new StructField("format", Text("provider"), Map("options")),
                Text("schemaString"), List("partitionColumns"), Long("createdTime"), Map("configuration")),
            new StructField("protocol", Int("minReaderVersion"), Int("minWriterVersion"), List("readerFeatures"), List("writerFeatures")),
        ]);

        static StructField File(string name, params Field[] fields) => new(name,
        [
            Text("path"), .. fields,
            new StructField(
                "deletionVector", Text("storageType"), Text("pathOrInlineDv"), Int("offset"), Int("sizeInBytes"), Long("cardinality")),
        ]);

        static DataField Text(string name) => new(name, typeof(string), isNullable: true);

        static DataField<int?> Int(string name) => new(name);

        static DataField<long?> Long(string name) => new(name);

        static DataField<bool?> Flag(string name) => new(name);

        static ListField List(string name) => new(name, Text("element"));

        static MapField Map(string name) => new(name, new DataField("key", typeof(string), isNullable: false), Text("value"));
    }

    /// <summary>The cells of each leaf column of a field, given the objects that have the field.</summary>
    private static IEnumerable<(DataField Leaf, Cell[] Cells)> Shred(Field field, Cell[] parents)
    {
        var cells = Array.ConvertAll(parents, parent => parent.Value?[field.Name] is { } value
            ? new Cell(value, parent.Definition + 1, 0)
            : parent with { Value = null });
        return field switch
        {
            StructField nested => nested.Fields.SelectMany(inner => Shred(inner, cells)),
            ListField list => [Repeat(list.Item, value => value.AsArray())],
            MapField map =>
            [
                Repeat(map.Key, value => value.AsObject().Select(entry => JsonValue.Create(entry.Key))),
                Repeat(map.Value, value => value.AsObject().Select(entry => entry.Value)),
            ],
            _ => [((DataField)field, cells)],
        };

        (DataField, Cell[]) Repeat(Field leaf, Func<JsonNode, IEnumerable<JsonNode?>> itemsOf) => ((DataField)leaf, cells
            .SelectMany(cell => (cell.Value is null ? [] : itemsOf(cell.Value))
                .Select((item, i) => new Cell(item, leaf.MaxDefinitionLevel - (item is null ? 1 : 0), Math.Min(i, 1)))
                .DefaultIfEmpty(cell with { Value = null }))
            .ToArray());
    }

    private static Task WriteAsync<T>(
        ParquetRowGroupWriter group, DataField leaf, Cell[] cells, Func<JsonNode, T> convert, CancellationToken cancellationToken)
        where T : struct => group.WriteAllPartsAsync<T>(
            leaf,
            cells.Select(cell => cell.Value).OfType<JsonNode>().Select(convert).ToArray(),
            Array.ConvertAll(cells, cell => cell.Definition),
            leaf.MaxRepetitionLevel > 0 ? Array.ConvertAll(cells, cell => cell.Repetition) : (ReadOnlyMemory<int>?)null,
            cancellationToken);

    /// <summary>Builds an object for each row that has one of the wanted fields. Skips booleans, which readers do not need.</summary>
    private static async Task<JsonNode?[]> AssembleAsync(
        ParquetRowGroupReader group, IReadOnlyList<Field> fields, IReadOnlyList<Field> wanted, CancellationToken cancellationToken)
    {
        var rows = new JsonNode?[group.RowCount];
        foreach (var field in fields)
        {
            var values = (field, wanted.FirstOrDefault(other => other.Name == field.Name)) switch
            {
                (_, null or DataField<bool?>) => [],
                (StructField found, StructField known) => await AssembleAsync(group, found.Fields, known.Fields, cancellationToken),
                (ListField list, ListField) => Collect(list.Item, await ReadLeafAsync(list.Item), null),
                (MapField map, MapField) => Collect(map.Value, await ReadLeafAsync(map.Value), await ReadLeafAsync(map.Key)),
                (DataField { IsArray: false }, DataField) => Array.ConvertAll(await ReadLeafAsync(field), cell => cell.Value),
                _ => throw new InvalidDataException($"Its column {field.Path} has an unexpected type."),
            };
            foreach (var (row, value) in values.Index().Where(entry => entry.Item is not null))
                (rows[row] ??= new JsonObject())[field.Name] = value;
        }

        return rows;

        Task<Cell[]> ReadLeafAsync(Field leaf) => Type.GetTypeCode(((DataField)leaf).ClrType) switch
        {
            TypeCode.Int32 => ReadAsync<int>(group, (DataField)leaf, value => value, cancellationToken),
            TypeCode.Int64 => ReadAsync<long>(group, (DataField)leaf, value => value, cancellationToken),
            _ => ReadAsync<ReadOnlyMemory<char>>(group, (DataField)leaf, value => value.ToString(), cancellationToken),
        };
    }

    /// <summary>Each row's list, or its map if there are keys.</summary>
    private static JsonNode?[] Collect(Field leaf, Cell[] items, Cell[]? keys)
    {
        var itemLevel = leaf.MaxDefinitionLevel - (leaf.IsNullable ? 1 : 0);
        var rows = new List<JsonNode?>();
        foreach (var (i, item) in items.Index())
        {
            if (item.Repetition == 0)
                rows.Add(item.Definition < itemLevel - 1 ? null : keys is null ? new JsonArray() : new JsonObject());

            if (item.Definition >= itemLevel)
            {
                (rows[^1] as JsonArray)?.Add(item.Value);
                (rows[^1] as JsonObject)?.Add($"{keys![i].Value}", item.Value);
            }
        }

        return [.. rows];
    }

    private static async Task<Cell[]> ReadAsync<T>(
        ParquetRowGroupReader group, DataField leaf, Func<T, JsonNode?> convert, CancellationToken cancellationToken)
        where T : struct
    {
        var values = new T[group.GetMetadata(leaf)!.MetaData!.NumValues];
        var definitions = new int[values.Length];
        var repetitions = new int[values.Length];
        await group.ReadRawAsync<T>(leaf, values, definitions, repetitions, cancellationToken);
        var next = 0;
        return [.. definitions.Zip(repetitions, (definition, repetition) =>
            new Cell(definition == leaf.MaxDefinitionLevel ? convert(values[next++]) : null, definition, repetition))];
    }

    /// <summary>A value with its Parquet definition and repetition levels.</summary>
    private readonly record struct Cell(JsonNode? Value, int Definition, int Repetition);
}
