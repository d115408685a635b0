// Jedis, Lettuce, Redisson and Spring Data Redis as they come:
//   java -cp 'lib/*' Clients.java CLIENT URL [TLS]
// The directory TLS has ca.pem, and tls.p12 with the password "changeit".
// In a Jedis transaction, an error comes from Response.get(). Like go-redis, Redisson retries after MASTERDOWN.

import com.caucho.hessian.io.Hessian2Output;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.SslOptions;
import java.io.*;
import java.net.URI;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.*;
import java.util.concurrent.Callable;
import java.util.function.BiFunction;
import javax.net.ssl.*;
import org.redisson.Redisson;
import org.redisson.client.codec.*;
import org.redisson.codec.*;
import org.redisson.config.Config;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.*;
import org.springframework.data.redis.core.*;
import org.springframework.data.redis.serializer.RedisSerializer;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.RedisClient;

public class Clients {
    static final String LISTED = "203.0.113.9", UNLISTED = "198.51.100.1";
    static URI url;
    static KeyManagerFactory keys; // null without TLS
    static TrustManagerFactory trust;

    public static void main(String[] args) throws Exception {
        url = URI.create(args[1]);
        if (args.length > 2) loadCertificates(args[2]);
        switch (args[0]) {
            case "jedis" -> jedis();
            case "lettuce" -> lettuce();
            case "redisson" -> redisson();
            case "spring" -> spring();
            case "serializers" -> serializers();
            default -> throw new IllegalArgumentException(args[0]);
        }
        System.exit(0); // the clients' threads take seconds to stop
    }

    static void jedis() throws Exception {
        var config = DefaultJedisClientConfig.builder();
        if (keys != null) {
            var context = SSLContext.getInstance("TLS");
            context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
            config.ssl(true).sslSocketFactory(context.getSocketFactory());
        }
        var client = RedisClient.builder().hostAndPort(url.getHost(), url.getPort()).clientConfig(config.build()).build(); // has a pool
        lookups(client::sismember);
        show("many", () -> client.smismember("risk:ip", LISTED, UNLISTED));
        show("transaction", () -> {
            try (var transaction = client.multi()) {
                var answers = List.of(transaction.sismember("risk:ip", LISTED), transaction.sismember("risk:ip", UNLISTED));
                transaction.exec();
                return List.of(answers.get(0).get(), answers.get(1).get());
            }
        });
    }

    static void lettuce() {
        var client = io.lettuce.core.RedisClient.create(url.toString());
        if (keys != null) client.setOptions(lettuceOptions());
        var commands = client.connect().sync();
        io.lettuce.core.models.role.RoleParser.parse(commands.role()); // throws if it cannot read the answer
        lookups(commands::sismember);
        show("many", () -> commands.smismember("risk:ip", LISTED, UNLISTED));
    }

    static void redisson() {
        var client = Redisson.create(redissonConfig().setCodec(StringCodec.INSTANCE));
        lookups((key, value) -> client.getSet(key).contains(value));
    }

    static void spring() {
        var sets = new StringRedisTemplate(springConnections()).opsForSet();
        lookups(sets::isMember);
        show("many", () -> List.copyOf(sets.isMember("risk:ip", LISTED, UNLISTED).values()));
    }

    static void serializers() {
        var redisson = Redisson.create(redissonConfig());
        listedValues("redisson-default", (key, value) -> redisson.getSet(key).contains(value));
        for (Codec codec : List.of(new SerializationCodec(), new JsonJacksonCodec(), new CborJacksonCodec(), new SmileJacksonCodec())) {
            listedValues(codec.getClass().getSimpleName(), (key, value) -> redisson.getSet(key, codec).contains(value));
        }
        listedValues("hessian", (key, value) -> redisson.getSet(key, ByteArrayCodec.INSTANCE).contains(hessian(value)));
        var connections = springConnections();
        for (boolean plainKeys : List.of(false, true)) {
            var template = new RedisTemplate<String, Object>();
            template.setConnectionFactory(connections);
            if (plainKeys) template.setKeySerializer(RedisSerializer.string());
            template.afterPropertiesSet();
            listedValues(plainKeys ? "spring-plain-keys" : "spring-default", template.opsForSet()::isMember);
        }
    }

    static void lookups(BiFunction<String, String, Boolean> isMember) {
        show("unreadable", () -> isMember.apply("risk:ip", "x"));
        show("unlisted", () -> isMember.apply("risk:ip", UNLISTED));
        show("listed", () -> isMember.apply("risk:ip", LISTED));
    }

    static void listedValues(String name, BiFunction<String, Object, Boolean> isMember) {
        show(name, () -> isMember.apply("risk:ip", LISTED));
        show(name, () -> isMember.apply("risk:person", "name/\u5f20\u4e09"));
        show(name, () -> isMember.apply("risk:merchant", "0102/4711"));
        for (Object device : List.of("dev-1", "3f2b8c1e-5d4a-4e6f-9a7b-0c1d2e3f4a5b", "\u8bbe\u5907\u4e00", 13800138000L)) {
            show(name, () -> isMember.apply("risk:device", device));
        }
    }

    /** Prints the answer as ones and zeros, or the message of the exception's first cause. */
    static void show(String name, Callable<Object> lookup) {
        try {
            System.out.println(name + " " + lookup.call().toString().replace("true", "1").replace("false", "0").replaceAll("[\\[\\],]", ""));
        } catch (Throwable e) {
            while (e.getCause() != null) e = e.getCause();
            System.out.println(name + " throws " + e.getMessage());
        }
    }

    static byte[] hessian(Object value) {
        try {
            var bytes = new ByteArrayOutputStream();
            var output = new Hessian2Output(bytes);
            output.writeObject(value);
            output.close();
            return bytes.toByteArray();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static Config redissonConfig() {
        var config = new Config();
        config.useSingleServer().setAddress(url.toString());
        if (keys != null) config.setSslKeyManagerFactory(keys).setSslTrustManagerFactory(trust);
        return config;
    }

    static ClientOptions lettuceOptions() {
        return ClientOptions.builder().sslOptions(SslOptions.builder().keyManager(keys).trustManager(trust).build()).build();
    }

    static LettuceConnectionFactory springConnections() {
        var config = LettuceClientConfiguration.builder();
        if (keys != null) config.clientOptions(lettuceOptions()).useSsl();
        var connections = new LettuceConnectionFactory(new RedisStandaloneConfiguration(url.getHost(), url.getPort()), config.build());
        connections.afterPropertiesSet();
        return connections;
    }

    static void loadCertificates(String directory) throws Exception {
        char[] password = "changeit".toCharArray();
        keys = KeyManagerFactory.getInstance("PKIX");
        keys.init(KeyStore.getInstance(new File(directory, "tls.p12"), password), password);
        var authorities = KeyStore.getInstance("PKCS12");
        authorities.load(null, null);
        try (var file = new FileInputStream(new File(directory, "ca.pem"))) {
            authorities.setCertificateEntry("ca", CertificateFactory.getInstance("X.509").generateCertificate(file));
        }
        trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(authorities);
    }
}
