using System.Security.Cryptography;
using System.Text;
using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.AuthenticatedEncryption.ConfigurationModel;
using Microsoft.AspNetCore.DataProtection.Repositories;

namespace Cluster.Dashboard.Access;

/// <summary>A read-only key ring with one key, derived from <see cref="AccessOptions.SessionKey"/>.</summary>
internal sealed class SessionKeyRing(string secret) : IXmlRepository
{
    public IReadOnlyCollection<XElement> GetAllElements()
    {
        using var key = new Secret(Derive("key"u8, 64));
        var descriptor = new AuthenticatedEncryptorDescriptor(new AuthenticatedEncryptorConfiguration(), key).ExportToXml();

        // This is the documented key storage format of ASP.NET Core.
        return
        [
            new XElement(
                "key",
                new XAttribute("id", new Guid(Derive("id"u8, 16))),
                new XAttribute("version", 1),
                new XElement("creationDate", DateTimeOffset.UnixEpoch),
                new XElement("activationDate", DateTimeOffset.UnixEpoch),
                new XElement("expirationDate", DateTimeOffset.UnixEpoch.AddYears(1000)),
                new XElement(
                    "descriptor",
                    new XAttribute("deserializerType", descriptor.DeserializerType.AssemblyQualifiedName!),
                    descriptor.SerializedDescriptorElement)),
        ];
    }

    public void StoreElement(XElement element, string friendlyName) =>
        throw new NotSupportedException($"To replace the key, change {AccessOptions.Section}:{nameof(AccessOptions.SessionKey)}.");

    private byte[] Derive(ReadOnlySpan<byte> purpose, int length) =>
        HKDF.DeriveKey(HashAlgorithmName.SHA512, Encoding.UTF8.GetBytes(secret), length, info: purpose.ToArray());
}
