using System.Runtime.InteropServices;

namespace Cluster.Learning.Onnx;

/// <summary>Finds the integer labels of a classifier exported by another tool.</summary>
internal static class OnnxLabels
{
    /// <summary>The labels that an output can have, in the order of the model's scores; null if the graph does not list them.</summary>
    public static long[]? Of(byte[] model, string output)
    {
        var graph = ProtoField.Read(model).Where(field => field.Number == 7).SelectMany(field => field.Message).ToList();
        var part = output;

        // Nodes are sorted: each comes after those that compute its inputs.
        foreach (var node in graph.Where(field => field.Number == 1).Reverse())
        {
            if (!node.Message.Any(field => field.Number == 2 && field.Text == part))
                continue;
            var listed = node.Message.Where(field => field.Number == 5 && field.TextOf(1) is "classlabels_ints" or "classlabels_int64s");
            if (Numbers(listed.SelectMany(attribute => attribute.Message), 8) is [_, ..] labels)
                return labels;
            part = node.TextOf(1);
            switch (node.TextOf(4))
            {
                case "ArrayFeatureExtractor" or "Gather":
                    return graph.Where(field => field.Number == 5 && field.TextOf(8) == part).Select(Integers).FirstOrDefault();
                case not ("Identity" or "Cast" or "Reshape" or "Squeeze" or "Flatten" or "Concat"):
                    return null;
            }
        }
        return null;
    }

    private static long[]? Integers(ProtoField tensor)
    {
        const long Int32 = 6;
        var type = tensor.Message.FirstOrDefault(field => field.Number == 2).Value;
        if (type is not (Int32 or (long)OnnxType.Int64))
            return null;
        if (tensor.Message.FirstOrDefault(field => field.Number == 9).Bytes is not { } raw)
            return Numbers(tensor.Message, type == Int32 ? 5 : 7);
        return type == Int32
            ? Array.ConvertAll(MemoryMarshal.Cast<byte, int>(raw.AsSpan()).ToArray(), label => (long)label)
            : MemoryMarshal.Cast<byte, long>(raw.AsSpan()).ToArray();
    }

    private static long[] Numbers(IEnumerable<ProtoField> message, int number) =>
        [.. message.Where(field => field.Number == number).SelectMany(field => field.Numbers)];
}
