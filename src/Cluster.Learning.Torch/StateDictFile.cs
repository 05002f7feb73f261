using TorchSharp;
using TorchSharp.PyBridge;
using static TorchSharp.torch;

namespace Cluster.Learning.Torch;

/// <summary>Reads a file written by <c>torch.save(model.state_dict(), path)</c>.</summary>
internal static class StateDictFile
{
    /// <summary>The tensors by name; null for an entry that is not a tensor.</summary>
    public static Dictionary<string, Tensor?> Read(ReadOnlyMemory<byte> file)
    {
        using var stream = new MemoryStream(file.ToArray());
        var entries = PyTorchUnpickler.UnpickleStateDict(stream, leaveOpen: true, skipTensorRead: true);
        return entries.Keys.Cast<string>().ToDictionary(name => name, name => ToTensor(entries[name]));
    }

    // A saved tensor is a view of a storage. PyBridge reads only contiguous views of a whole storage, not transposes or slices. It does
    // parse the view's description, into a non-public type.
    private static Tensor? ToTensor(object? entry)
    {
        if (entry?.GetType() is not { Name: "TensorConstructorArgs" } description)
            return null;
        using var data = Get<Stream>("Data");
        using var bytes = new MemoryStream();
        data.CopyTo(bytes);
        var type = Get<ScalarType>("DType");
        var storage = empty([bytes.Length / type.ElementSize()], type);
        bytes.GetBuffer().AsSpan(0, (int)bytes.Length).CopyTo(storage.bytes);
        return storage.as_strided(Get<long[]>("Shape"), Get<long[]>("Stride"), Get<int>("StorageOffset"));

        T Get<T>(string property) => (T)description.GetProperty(property)!.GetValue(entry)!;
    }
}
