using System.Text;
using System.Text.RegularExpressions;
using Orleans.Runtime;
using Orleans.Storage;

namespace Cluster.Silo.Storage;

/// <summary>
/// The key of a grain's state: the state's name and the owner, which is the grain's type and exact key. Beside it, the address at which
/// silos of format 1 look for the same state. Several owners can have one address there: it leaves the type out and takes the keys
/// <c>07</c>, <c>7</c> and the number 7 for the same.
/// </summary>
/// <param name="Service">The service id: clusters with the same one, one after the other, have the same states.</param>
/// <param name="State">The state's name.</param>
/// <param name="Owner">The grain's type and key, <c>type/key</c>.</param>
/// <param name="TypeHash">Of the state's name.</param>
/// <param name="IdHash">Of the key as format 1 reads it.</param>
/// <param name="N0">The first half of a GUID key.</param>
/// <param name="N1">The second half of a GUID key, or a number.</param>
/// <param name="Extension">The key's text, or the text that follows a number or GUID.</param>
internal sealed partial record GrainRowKey(
    string Service, string State, string Owner, int TypeHash, int IdHash, long N0, long N1, string Extension)
{
    public static GrainRowKey Of(string service, string state, GrainId grain, IHasher hasher)
    {
        var name = WithoutVersions(state);
        byte[] bytes;
        long n0 = 0, n1 = 0;
        if (grain.TryGetGuidKey(out var guid, out var extension))
        {
            bytes = guid.ToByteArray();
            n0 = BitConverter.ToInt64(bytes, 0);
            n1 = BitConverter.ToInt64(bytes, sizeof(long));
        }
        else if (grain.TryGetIntegerKey(out n1, out extension))
        {
            bytes = BitConverter.GetBytes(n1);
        }
        else
        {
            bytes = [];
            n1 = 0;
            extension = grain.Key.ToString() ?? "";
        }

        bytes = [.. bytes, .. Encoding.UTF8.GetBytes(extension ?? "")];
        Array.Reverse(bytes);
        return new GrainRowKey(
            service, name, grain.ToString(), hasher.Hash(Encoding.UTF8.GetBytes(name)), hasher.Hash(bytes), n0, n1, extension ?? "");
    }

    /// <summary>The key at an address that no other owner can have, for when the grain's own is taken.</summary>
    public GrainRowKey AtAddressOfItsOwn() => this with { N0 = 0, N1 = 0, Extension = Owner };

    /// <summary>A state that is named by a generic type keeps its name when an assembly in that name gets another version.</summary>
    private static string WithoutVersions(string state) =>
        state.Contains('`', StringComparison.Ordinal) ? Versions.Replace(OuterAssemblies.Replace(state, ""), "") : state;

    [GeneratedRegex(@"(?<=\]),[^\[\]]+")]
    private static partial Regex OuterAssemblies { get; }

    [GeneratedRegex(@"(?<=\[[^\[\],]*,[^\[\],]*),[^\[\]]*(?=\])")]
    private static partial Regex Versions { get; }
}
