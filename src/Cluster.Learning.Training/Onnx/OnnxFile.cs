using System.Runtime.InteropServices;

namespace Cluster.Learning.Onnx;

/// <summary>The metadata, constants and attributes of an ONNX file.</summary>
internal sealed class OnnxFile
{
    private readonly Dictionary<string, ProtoField> _constants = [];
    private readonly Dictionary<string, ProtoField> _attributes = [];

    private OnnxFile()
    {
    }

    public Dictionary<string, string> Metadata { get; } = [];

    /// <exception cref="InvalidDataException">The bytes are not an ONNX file.</exception>
    public static OnnxFile Read(byte[] bytes)
    {
        var file = new OnnxFile();
        var isModel = false;
        foreach (var field in ProtoField.Read(bytes))
        {
            if (field.Number == 7)
                isModel = true;
            if (field.Number == 7)
                file.ReadGraph(field);
            if (field.Number == 14)
                file.Metadata[field.TextOf(1)] = field.TextOf(2);
        }
        return isModel ? file : throw new InvalidDataException("This is not an ONNX file: it has no model.");
    }

    /// <summary>The values of a named constant.</summary>
    public double[] Doubles(string name) => Constant<double>(name, OnnxType.Double);

    /// <inheritdoc cref="Doubles"/>
    public float[] Singles(string name) => Constant<float>(name, OnnxType.Single);

    /// <summary>The integers of an attribute. Only one node in the model may have that attribute.</summary>
    public IEnumerable<int> Attribute(string name) =>
        Find(name).Where(field => field.Number == 8).SelectMany(field => field.Numbers).Select(number => (int)number);

    /// <summary>The values of a tensor attribute.</summary>
    public double[] AttributeDoubles(string name) => NumbersOf<double>(Find(name).First(field => field.Number == 5).Message);

    private static T[] NumbersOf<T>(IEnumerable<ProtoField> tensor)
        where T : struct =>
            MemoryMarshal.Cast<byte, T>((tensor.FirstOrDefault(field => field.Number == 9).Bytes ?? default).AsSpan()).ToArray();

    private static InvalidDataException Lacking(string name) => new($"The file lacks '{name}'. It was changed since it was saved.");

    private T[] Constant<T>(string name, OnnxType type)
        where T : struct =>
        _constants.TryGetValue(name, out var tensor) && tensor.Message.Any(field => field.Number == 2 && field.Value == (long)type)
            ? NumbersOf<T>(tensor.Message)
            : throw Lacking(name);

    private IEnumerable<ProtoField> Find(string name) => _attributes.TryGetValue(name, out var found) ? found.Message : throw Lacking(name);

    private void ReadGraph(ProtoField graph)
    {
        foreach (var part in graph.Message)
        {
            if (part.Number == 1)
            {
                foreach (var attribute in part.Message.Where(field => field.Number == 5))
                    _attributes[attribute.TextOf(1)] = attribute;
            }
            else if (part.Number == 5)
            {
                _constants[part.TextOf(8)] = part;
            }
        }
    }
}
