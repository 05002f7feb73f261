using System.Globalization;

namespace Cluster.Learning.Onnx;

/// <summary>Handles tensors that are stored outside their ONNX file, as PyTorch exports them by default.</summary>
internal static class ExternalData
{
    /// <summary>Protocol Buffers messages are limited to 2 GiB.</summary>
    private const int MaxBytes = 2000 << 20;

    private const int MaxDepth = 100;

    // Fields of a tensor.
    private const int RawData = 9;
    private const int Entries = 13;
    private const int Location = 14;

    /// <summary>The messages of ONNX that can hold a tensor.</summary>
    private enum Part
    {
        Model,
        Graph,
        Function,
        Node,
        Attribute,
        SparseTensor,
        Tensor,
    }

    /// <summary>Reads a model, and copies its external tensors into it.</summary>
    /// <exception cref="LearningFailedException">A file is damaged, missing, too large, or outside the model's folder.</exception>
    public static async Task<byte[]> ReadModelAsync(string path, CancellationToken cancellationToken)
    {
        var file = new FileInfo(path);
        var total = CheckSize(file.Length);
        var model = await File.ReadAllBytesAsync(path, cancellationToken).ConfigureAwait(false);
        try
        {
            return Rewrite(model, Part.Model, 0, Embed)?.ToArray() ?? model;
        }
        catch (InvalidDataException e)
        {
            throw new LearningFailedException($"The model cannot be read: {e.Message}", e);
        }

        byte[] Embed(Dictionary<string, string> entries)
        {
            cancellationToken.ThrowIfCancellationRequested();
            using var data = File.OpenRead(Find(file, entries.GetValueOrDefault("location", "")));
            var offset = NumberOf(entries, "offset") ?? 0;
            var length = NumberOf(entries, "length") ?? Math.Max(0, data.Length - offset);
            if (length > data.Length - offset)
                throw new InvalidDataException($"{data.Name} is shorter than the model says. Copy or export both files again.");
            total = CheckSize(total + length);
            var bytes = new byte[length];
            data.Position = offset;
            data.ReadExactly(bytes);
            return bytes;
        }
    }

    /// <summary>Refuses a model that names other files. ONNX Runtime would look for them in the silo's working directory.</summary>
    /// <exception cref="InvalidDataException">The model has an external tensor, or is damaged.</exception>
    public static void ThrowIfAny(byte[] model) => Rewrite(model, Part.Model, 0, entries => throw new InvalidDataException(
        $"Its weights are in a second file, '{entries.GetValueOrDefault("location")}'. Publish it by its local path, "
        + "as 'cluster learning publish' does, or export one file: torch.onnx.export(..., external_data=False)."));

    // Null if the message has no external tensor.
    private static ProtoWriter? Rewrite(ArraySegment<byte> message, Part part, int depth, Func<Dictionary<string, string>, byte[]> read)
    {
        if (depth > MaxDepth)
            throw new InvalidDataException("Its graphs are nested too deeply.");
        if (part == Part.Tensor)
            return RewriteTensor(message, read);
        ProtoWriter? changed = null;
        var (copied, place) = (0, 0);
        foreach (var field in ProtoField.Read(message))
        {
            var start = place;
            place += field.Size;
            if (Inner(part, field.Number) is not { } inner || field.Bytes is not { } bytes)
                continue;
            if (Rewrite(bytes, inner, depth + 1, read) is not { } content)
                continue;
            changed = (changed ?? new ProtoWriter()).Encoded(message[copied..start]).Message(field.Number, content);
            copied = place;
        }

        return changed?.Encoded(message[copied..]);
    }

    private static ProtoWriter? RewriteTensor(ArraySegment<byte> tensor, Func<Dictionary<string, string>, byte[]> read)
    {
        if (!ProtoField.Read(tensor).Any(field => field is { Number: Location, Value: not 0 }))
            return null;
        var (embedded, entries, place) = (new ProtoWriter(), new Dictionary<string, string>(), 0);
        foreach (var field in ProtoField.Read(tensor))
        {
            if (field.Number == Entries)
                entries[field.TextOf(1)] = field.TextOf(2);
            if (field.Number is not (RawData or Entries or Location))
                embedded.Encoded(tensor.Slice(place, field.Size));
            place += field.Size;
        }

        return embedded.Bytes(RawData, read(entries));
    }

    private static Part? Inner(Part part, int field) => (part, field) switch
    {
        (Part.Model, 7) or (Part.Attribute, 6 or 11) => Part.Graph,
        (Part.Model, 25) => Part.Function,
        (Part.Graph, 1) or (Part.Function, 7) => Part.Node,
        (Part.Node, 5) or (Part.Function, 11) => Part.Attribute,
        (Part.Graph, 15) or (Part.Attribute, 22 or 23) => Part.SparseTensor,
        (Part.Graph, 5) or (Part.Attribute, 5 or 10) or (Part.SparseTensor, 1 or 2) => Part.Tensor,
        _ => null,
    };

    // An untrusted model must not be able to make its publisher upload other local files.
    private static string Find(FileInfo model, string location)
    {
        var steps = location.Split('/', '\\');
        if (Path.IsPathRooted(location) || steps.Any(step => step is "" or ".."))
            throw Outside();
        var path = model.DirectoryName!;
        foreach (var step in steps)
        {
            path = Path.Join(path, step);
            if (Path.Exists(path) && new FileInfo(path).LinkTarget is not null)
                throw Outside();
        }

        return File.Exists(path) ? path : throw new InvalidDataException($"Its weights are in {path}, which is missing. Copy both files.");

        InvalidDataException Outside() =>
            new($"Its weights are in '{location}', which is a link or lies outside the model's folder. Put the file beside the model.");
    }

    private static long? NumberOf(Dictionary<string, string> entries, string key) => !entries.TryGetValue(key, out var text) ? null
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number
        : throw new InvalidDataException($"The {key} of a tensor is '{text}'.");

    public static long CheckSize(long bytes) => bytes <= MaxBytes
        ? bytes
        : throw new LearningFailedException($"The model has more than {MaxBytes >> 20:N0} MB with its weights. Publish a smaller one.");
}
