#include "os/tls/certificates.h"

#include <cctype>

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>

#include "os/tls/openssl.h"

namespace distkv::os {
namespace {

using Key = std::unique_ptr<EVP_PKEY, Free<EVP_PKEY_free>>;
using Memory = std::unique_ptr<BIO, Free<BIO_free>>;
using Extension = std::unique_ptr<X509_EXTENSION, Free<X509_EXTENSION_free>>;

constexpr long kHour = 3600;

std::string text_of(const Memory& memory) {
    char* begin = nullptr;
    const long size = BIO_get_mem_data(memory.get(), &begin);
    return {begin, static_cast<std::size_t>(size)};
}

std::string pem_of(X509* certificate) {
    const Memory memory(::BIO_new(::BIO_s_mem()));
    CHECK(::PEM_write_bio_X509(memory.get(), certificate) == 1);
    return text_of(memory);
}

Memory memory_of(const std::string& text) {
    return Memory(::BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

Certificate certificate_in(const std::string& pem) {
    return Certificate(::PEM_read_bio_X509(memory_of(pem).get(), nullptr, no_password, nullptr));
}

Key private_key_in(const std::string& pem) {
    return Key(::PEM_read_bio_PrivateKey(memory_of(pem).get(), nullptr, no_password, nullptr));
}

bool is_ip_address(const std::string& host) {
    const std::unique_ptr<ASN1_OCTET_STRING, Free<ASN1_OCTET_STRING_free>> address(
        ::a2i_IPADDRESS(host.c_str()));
    return address != nullptr;
}

Result<std::string> alternative_names(const CertificateWish& wish) {
    std::string names = "DNS:" + wish.name;
    for (const std::string& host : wish.hosts) {
        if (!is_host(host)) {
            return fail(Errc::kInvalid, "a certificate cannot name the host '" + host +
                                            "'; use a name like db1.example.com, or an IP address");
        }
        names += (is_ip_address(host) ? ",IP:" : ",DNS:") + host;
    }
    return names;
}

struct Signer {
    X509* certificate;  // For a self-signed certificate, that certificate itself.
    EVP_PKEY* key;
};

void add_extension(X509* certificate, X509* issuer, int kind, const std::string& value) {
    X509V3_CTX context{};
    X509V3_set_ctx_nodb(&context);
    ::X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
    const Extension extension(::X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str()));
    CHECK(extension != nullptr, complaint(value));
    CHECK(::X509_add_ext(certificate, extension.get(), -1) == 1);
}

// Without its uses, its hosts and its signature.
Certificate begin_certificate(const CertificateWish& wish, EVP_PKEY* key) {
    Certificate certificate(::X509_new());
    CHECK(certificate != nullptr, "out of memory");
    CHECK(::X509_set_version(certificate.get(), X509_VERSION_3) == 1);
    const std::unique_ptr<BIGNUM, Free<BN_free>> serial(::BN_new());
    CHECK(::BN_rand(serial.get(), 127, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1);
    CHECK(::BN_to_ASN1_INTEGER(serial.get(), ::X509_get_serialNumber(certificate.get())) !=
          nullptr);
    ::X509_gmtime_adj(X509_getm_notBefore(certificate.get()), -kHour);
    ::X509_time_adj_ex(X509_getm_notAfter(certificate.get()), static_cast<int>(wish.days), 0,
                       nullptr);
    CHECK(::X509_set_pubkey(certificate.get(), key) == 1);
    CHECK(::X509_NAME_add_entry_by_NID(::X509_get_subject_name(certificate.get()), NID_commonName,
                                       MBSTRING_ASC,
                                       reinterpret_cast<const unsigned char*>(wish.name.data()),
                                       static_cast<int>(wish.name.size()), -1, 0) == 1,
          "at most 64 visible characters of ASCII");
    X509* const raw = certificate.get();
    // An authority has no limit on the length of its chains, because it signs its successor.
    add_extension(raw, raw, NID_basic_constraints,
                  wish.is_for_authority ? "critical,CA:TRUE" : "critical,CA:FALSE");
    add_extension(
        raw, raw, NID_key_usage,
        wish.is_for_authority ? "critical,keyCertSign,cRLSign" : "critical,digitalSignature");
    add_extension(raw, raw, NID_subject_key_identifier, "hash");
    return certificate;
}

void sign(X509* certificate, const Signer& signer) {
    CHECK(::X509_set_issuer_name(certificate, ::X509_get_subject_name(signer.certificate)) == 1);
    add_extension(certificate, signer.certificate, NID_authority_key_identifier, "keyid:always");
    CHECK(::X509_sign(certificate, signer.key, ::EVP_sha256()) > 0, complaint("signing"));
}

}  // namespace

std::string random_secret() {
    Bytes bytes(32, '\0');
    CHECK(::RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()),
                       static_cast<int>(bytes.size())) == 1);
    return base::hex(bytes);
}

std::string make_key() {
    const Key key(EVP_EC_gen("P-256"));
    CHECK(key != nullptr, complaint("a new key"));
    const Memory memory(::BIO_new(::BIO_s_mem()));
    CHECK(::PEM_write_bio_PrivateKey(memory.get(), key.get(), nullptr, nullptr, 0, nullptr,
                                     nullptr) == 1);
    return text_of(memory);
}

std::string public_part_of(const std::string& key) {
    const Key whole = private_key_in(key);
    const Memory memory(::BIO_new(::BIO_s_mem()));
    return whole && ::PEM_write_bio_PUBKEY(memory.get(), whole.get()) == 1 ? text_of(memory) : "";
}

Credentials make_authority(CertificateWish wish, const std::string& key) {
    const Key own_key = private_key_in(key);
    CHECK(own_key != nullptr, "an authority needs a key");
    wish.is_for_authority = true;
    const Certificate own = begin_certificate(wish, own_key.get());
    sign(own.get(), {.certificate = own.get(), .key = own_key.get()});
    return {.certificate = pem_of(own.get()), .key = key};
}

Result<Credentials> make_certificate(const Credentials& authority, const CertificateWish& wish) {
    const std::string key = make_key();
    const std::string certificate = TRY(certify(authority, wish, public_part_of(key)));
    return Credentials{certificate, key};
}

Result<std::string> certify(const Credentials& authority, const CertificateWish& wish,
                            const std::string& public_key) {
    ::ERR_clear_error();
    const std::string names = TRY(alternative_names(wish));
    const Certificate issuer = certificate_in(authority.certificate);
    const Key issuer_key = private_key_in(authority.key);
    if (!issuer || !issuer_key) {
        return fail(Errc::kInvalid, complaint(issuer ? "no key" : "no certificate"));
    }
    if (::X509_check_ca(issuer.get()) == 0 || !belong_together(authority)) {
        return fail(Errc::kInvalid,
                    "the certificate is not a CA certificate, or the key does not match it");
    }
    const Key key(
        ::PEM_read_bio_PUBKEY(memory_of(public_key).get(), nullptr, no_password, nullptr));
    if (!key) {
        return fail(Errc::kInvalid, complaint("no public key"));
    }
    const Certificate made = begin_certificate(wish, key.get());
    if (wish.is_for_user) {
        add_extension(made.get(), issuer.get(), NID_ext_key_usage, "clientAuth");
    } else if (!wish.is_for_authority) {
        add_extension(made.get(), issuer.get(), NID_ext_key_usage, "serverAuth,clientAuth");
        add_extension(made.get(), issuer.get(), NID_subject_alt_name, names);
    }
    sign(made.get(), {.certificate = issuer.get(), .key = issuer_key.get()});
    return pem_of(made.get());
}

std::vector<std::string> certificates_in(const std::string& text) {
    std::vector<std::string> all;
    const Memory memory = memory_of(text);
    while (
        const Certificate next{::PEM_read_bio_X509(memory.get(), nullptr, no_password, nullptr)}) {
        all.push_back(pem_of(next.get()));
    }
    ::ERR_clear_error();
    return all;
}

Result<CertificateFacts> describe_certificate(const std::string& text) {
    const Certificate read = certificate_in(text);
    if (!read) {
        ::ERR_clear_error();
        return fail(Errc::kInvalid,
                    "this is no certificate; one begins with -----BEGIN CERTIFICATE-----");
    }
    return CertificateFacts{.name = common_name_of(read.get()),
                            .key = key_of(read.get()),
                            .is_authority = ::X509_check_ca(read.get()) == 1,
                            .may_sign_authorities = ::X509_get_pathlen(read.get()) != 0,
                            .begins = time_in(::X509_get0_notBefore(read.get())),
                            .expires = time_in(::X509_get0_notAfter(read.get()))};
}

bool has_signed(const std::string& authority, const std::string& certificate) {
    const Certificate issuer = certificate_in(authority);
    const Certificate subject = certificate_in(certificate);
    return issuer && subject && ::X509_verify(subject.get(), ::X509_get0_pubkey(issuer.get())) == 1;
}

bool belong_together(const Credentials& credentials) {
    const Certificate certificate = certificate_in(credentials.certificate);
    const Key key = private_key_in(credentials.key);
    return certificate && key && ::X509_check_private_key(certificate.get(), key.get()) == 1;
}

bool names_host(const std::string& certificate, const std::string& host) {
    const Certificate read = certificate_in(certificate);
    return read &&
           (is_ip_address(host) ? ::X509_check_ip_asc(read.get(), host.c_str(), 0)
                                : ::X509_check_host(read.get(), host.c_str(), 0, 0, nullptr)) == 1;
}

bool is_host(const std::string& host) {
    constexpr std::size_t kDnsNameBytesMax = 253;
    const auto fits = [](unsigned char c) {
        return std::isalnum(c) != 0 || c == '-' || c == '.' || c == '_';
    };
    const bool is_name = !host.empty() && host.size() <= kDnsNameBytesMax && host.front() != '.' &&
                         std::ranges::all_of(host, fits);
    return is_name || (host.find_first_not_of("0123456789abcdefABCDEF:.") == std::string::npos &&
                       is_ip_address(host));
}

std::string fingerprint_of(const std::string& certificate) {
    const Certificate read = certificate_in(certificate);
    return read ? fingerprint_of(read.get()) : "";
}

}  // namespace distkv::os
