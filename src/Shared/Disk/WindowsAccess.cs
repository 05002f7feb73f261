using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;

namespace Cluster.Shared;

/// <summary>Changes the access lists of files for <see cref="Disk"/>.</summary>
[SupportedOSPlatform("windows")]
internal static class WindowsAccess
{
    /// <summary>Returns a list that names only this account, and inherits nothing.</summary>
    public static T OwnerOnly<T>(InheritanceFlags inheritance = InheritanceFlags.None)
        where T : FileSystemSecurity, new()
    {
        using var account = WindowsIdentity.GetCurrent();
        var security = new T();
        security.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
        security.AddAccessRule(
            new(account.User!, FileSystemRights.FullControl, inheritance, PropagationFlags.None, AccessControlType.Allow));
        return security;
    }

    /// <summary>Leaves a folder that has a list of its own. Setting one visits every file in it.</summary>
    public static void MakePrivate(string path)
    {
        var folder = new DirectoryInfo(path);
        if (!folder.Exists)
            new FileInfo(path).SetAccessControl(OwnerOnly<FileSecurity>());
        else if (!folder.GetAccessControl(AccessControlSections.Access).AreAccessRulesProtected)
            folder.SetAccessControl(OwnerOnly<DirectorySecurity>(InheritanceFlags.ContainerInherit | InheritanceFlags.ObjectInherit));
    }

    public static void Copy(string model, string path)
    {
        // SetAccessControl writes only the sections that were changed since they were read.
        var (found, copy) = (new FileInfo(model).GetAccessControl(AccessControlSections.Access), new FileSecurity());
        copy.SetSecurityDescriptorBinaryForm(found.GetSecurityDescriptorBinaryForm(), AccessControlSections.Access);
        new FileInfo(path).SetAccessControl(copy);
    }
}
