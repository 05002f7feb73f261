using System.Text;
using System.Text.RegularExpressions;
using Orleans.Runtime;
using Orleans.Storage;

namespace Cluster.Silo.Storage;

/// <summary>
/// The key of a grain state: the state's name and its owner, which is the grain's type and exact key. It also holds the address that
/// the state has in format 1. Several owners can share an address, because it omits the type and treats the keys <c>07</c>,
/// <c>7</c> and the integer 7 as equal.
/// </summary>
/// <param name="Service">The service ID. Successive clusters with the same ID share their states.</param>
/// <param name="State">The state's name.</param>
/// <param name="Owner">The grain's type and key, <c>type/key</c>.</param>
/// <param name="TypeHash">The hash of the state's name.</param>
/// <param name="IdHash">The hash of the grain key, as format 1 parses it.</param>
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

    /// <summary>Returns the key with an address unique to its owner, for when the format 1 address is taken.</summary>
    public GrainRowKey AtAddressOfItsOwn() => this with { N0 = 0, N1 = 0, Extension = Owner };

    /// <summary>Strips assembly versions from a generic type name, so that the state's name survives upgrades.</summary>
    private static string WithoutVersions(string state) =>
        state.Contains('`', StringComparison.Ordinal) ? Versions.Replace(OuterAssemblies.Replace(state, ""), "") : state;

    [GeneratedRegex(@"(?<=\]),[^\[\]]+")]
    private static partial Regex OuterAssemblies { get; }

    [GeneratedRegex(@"(?<=\[[^\[\],]*,[^\[\],]*),[^\[\]]*(?=\])")]
    private static partial Regex Versions { get; }
}
