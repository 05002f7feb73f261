using System.Runtime.InteropServices;

namespace Cluster.Learning.Onnx;

/// <summary>Tensor element types, numbered as in ONNX.</summary>
internal enum OnnxType
{
    Single = 1,
    Int64 = 7,
    Text = 8,
    Boolean = 9,
    Double = 11,
}

/// <summary>Builds an ONNX model. Each tensor is named when it is added, and later nodes refer to it by that name.</summary>
internal sealed class OnnxGraph
{
    private const int Input = 11;
    private const int Output = 12;
    private const int ValueInfo = 13;
    private const string RuntimeDomain = "com.microsoft";

    private readonly ProtoWriter _graph = new ProtoWriter().Text(2, "model");
    private readonly HashSet<string> _names = [];
    private int _last;
    private bool _hasTexts;

    /// <summary>Adds an input column, with one value or one tensor of the given shape per row.</summary>
    public string AddInput(string name, OnnxType type, int[]? shape = null)
    {
        // Columns may lack a name, or share one.
        while (name.Length == 0 || !_names.Add(name))
            name += "_";
        _graph.Message(Input, Value(name, type, shape ?? [1]));
        return name;
    }

    /// <summary>Exposes a tensor as an output of the model.</summary>
    /// <param name="name">The output's name. Underscores are appended if it is taken, for example by a column.</param>
    /// <param name="part">The tensor's name.</param>
    /// <param name="type">The element type.</param>
    /// <param name="width">The number of values per row; null for a scalar.</param>
    public void AddOutput(string name, string part, OnnxType type, int? width)
    {
        while (!_names.Add(name))
            name += "_";
        AddNode("Identity", [part], name);
        _graph.Message(Output, Value(name, type, width is { } columns ? [columns] : []));
    }

    public string AddConstant(double[] values, params long[] shape) => AddConstant(NewName(), values, shape);

    /// <summary>Adds a constant that can be read back from the file by name.</summary>
    public string AddConstant(string name, double[] values, params long[] shape) =>
        AddConstant(name, OnnxType.Double, MemoryMarshal.AsBytes(values.AsSpan()), shape);

    /// <inheritdoc cref="AddConstant(string, double[], long[])"/>
    public string AddConstant(string name, float[] values) =>
        AddConstant(name, OnnxType.Single, MemoryMarshal.AsBytes(values.AsSpan()), [values.Length]);

    public string AddConstant(long[] values, params long[] shape) =>
        AddConstant(NewName(), OnnxType.Int64, MemoryMarshal.AsBytes(values.AsSpan()), shape);

    public string AddConstant(bool[] values, params long[] shape) =>
        AddConstant(NewName(), OnnxType.Boolean, MemoryMarshal.AsBytes(values.AsSpan()), shape);

    public string AddConstant(string[] values)
    {
        var name = NewName();
        _graph.Message(5, new ProtoWriter().Numbers(1, [values.Length]).Number(2, (long)OnnxType.Text).Text(6, values).Text(8, name));
        return name;
    }

    /// <summary>Adds an operator with one output.</summary>
    public string Add(string operation, string[] inputs, params OnnxAttribute[] attributes) =>
        AddNode(operation, inputs, NewName(), attributes);

    public string Cast(string part, OnnxType type) => Add("Cast", [part], OnnxAttribute.Of("to", (long)type));

    /// <summary>Adds an operator with several outputs.</summary>
    public string[] AddMany(string operation, string[] inputs, int results, params OnnxAttribute[] attributes)
    {
        string[] names = [.. Enumerable.Range(0, results).Select(_ => NewName())];
        AddNode(operation, inputs, names, "", attributes);
        return names;
    }

    /// <summary>Adds an ai.onnx.ml operator and returns its last output.</summary>
    public string AddLearned(string operation, string input, int results, params OnnxAttribute[] attributes)
    {
        string[] names = [.. Enumerable.Range(0, results).Select(_ => NewName())];
        AddNode(operation, [input], names, "ai.onnx.ml", attributes);
        return names[^1];
    }

    /// <summary>Finds the matches of a pattern in each string, padded with empty strings. Only ONNX Runtime has this operation.</summary>
    public string AddTokenizer(string strings, string pattern)
    {
        (var name, _hasTexts) = (NewName(), true);
        AddNode("Tokenizer", [strings], [name], RuntimeDomain,
        [
            OnnxAttribute.Of("tokenexp", pattern), OnnxAttribute.Of("pad_value", ""), OnnxAttribute.Of("mark", 0),
            OnnxAttribute.Of("mincharnum", 1),
        ]);
        // ONNX's own checker does not know this operator, and crashes on some that take a value without a type.
        var type = new ProtoWriter().Message(1, new ProtoWriter().Number(1, (long)OnnxType.Text));
        _graph.Message(ValueInfo, new ProtoWriter().Text(1, name).Message(2, type));
        return name;
    }

    /// <summary>Serializes the model with the given metadata.</summary>
    public byte[] ToFile(IReadOnlyDictionary<string, string> metadata)
    {
        // IR version 8 with the opset of 2022 needs ONNX Runtime 1.12 or later. String concatenation needs 1.17.
        var file = new ProtoWriter().Number(1, _hasTexts ? 9 : 8).Text(2, "Cluster").Message(7, _graph)
            .Message(8, new ProtoWriter().Text(1, "").Number(2, _hasTexts ? 20 : 17))
            .Message(8, new ProtoWriter().Text(1, "ai.onnx.ml").Number(2, 3));
        if (_hasTexts)
            file.Message(8, new ProtoWriter().Text(1, RuntimeDomain).Number(2, 1));
        foreach (var (key, value) in metadata)
            file.Message(14, new ProtoWriter().Text(1, key).Text(2, value));
        return file.ToArray();
    }

    private static ProtoWriter Value(string name, OnnxType type, int[] sizes)
    {
        var shape = new ProtoWriter().Message(1, new ProtoWriter().Text(2, "rows"));
        foreach (var size in sizes)
            shape.Message(1, new ProtoWriter().Number(1, size));
        return new ProtoWriter().Text(1, name)
            .Message(2, new ProtoWriter().Message(1, new ProtoWriter().Number(1, (long)type).Message(2, shape)));
    }

    private string AddNode(string operation, string[] inputs, string result, params OnnxAttribute[] attributes)
    {
        AddNode(operation, inputs, [result], "", attributes);
        return result;
    }

    private void AddNode(string operation, string[] inputs, string[] results, string domain, OnnxAttribute[] attributes)
    {
        var node = new ProtoWriter().Text(1, inputs).Text(2, results).Text(4, operation).Text(7, domain);
        foreach (var attribute in attributes)
            node.Message(5, attribute.Content);
        _graph.Message(1, node);
    }

    private string AddConstant(string name, OnnxType type, ReadOnlySpan<byte> values, long[] shape)
    {
        _names.Add(name);
        _graph.Message(5, new ProtoWriter().Numbers(1, shape).Number(2, (long)type).Text(8, name).Bytes(9, values.ToArray()));
        return name;
    }

    // Skips names that are taken: columns can have any name, and are added first.
    private string NewName()
    {
        string name;
        do
            name = $"part {++_last}";
        while (!_names.Add(name));
        return name;
    }
}

/// <summary>An attribute of an ONNX node.</summary>
internal readonly record struct OnnxAttribute(ProtoWriter Content)
{
    public static OnnxAttribute Of(string name, long value) => new(Begin(name, 2).Number(3, value));

    public static OnnxAttribute Of(string name, string value) => new(Begin(name, 3).Text(4, value));

    public static OnnxAttribute OfSingle(string name, double value) => new(Begin(name, 1).Single(2, (float)value));

    public static OnnxAttribute Of(string name, IEnumerable<long> values) => new(Begin(name, 7).Numbers(8, values));

    public static OnnxAttribute Of(string name, IEnumerable<string> values) => new(Begin(name, 8).Text(9, values));

    public static OnnxAttribute Of(string name, int count, IEnumerable<double> values)
    {
        var bytes = new byte[count * sizeof(double)];
        var doubles = MemoryMarshal.Cast<byte, double>(bytes.AsSpan());
        foreach (var (index, value) in values.Index())
            doubles[index] = value;
        var tensor = new ProtoWriter().Numbers(1, [count]).Number(2, (long)OnnxType.Double).Text(8, name).Bytes(9, bytes);
        return new OnnxAttribute(Begin(name, 4).Message(5, tensor));
    }

    // The type is a value of ONNX's AttributeType enum.
    private static ProtoWriter Begin(string name, long type) => new ProtoWriter().Text(1, name).Number(20, type);
}
